// Where a browser comes back to the command after a sign-in. They are kubelogin's, so that one client at the provider
// serves both.

/** The first that is free is taken. */
export const loginPorts = [8000, 18_000] as const
