// The values of a Secret as text, and back, under the path that the code of certificates imports.
export { dataOf, textIn } from '../../objects/secrets/data.ts'
