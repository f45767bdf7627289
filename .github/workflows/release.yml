name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/pull-request.yml

  release:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: sudo .ci/prepare-runner
      - run: npm run release -- --tag "$GITHUB_REF_NAME"
        env:
          SHOAL_DOWNLOAD_URL: ${{ vars.SHOAL_DOWNLOAD_URL }}
      - run: .ci/release/draft.sh "$GITHUB_REF_NAME"
        env:
          GH_TOKEN: ${{ github.token }}
