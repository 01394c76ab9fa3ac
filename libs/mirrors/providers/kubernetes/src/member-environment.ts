/** The environment of a member. It names the kubeconfig file and the address of the cluster in which the member runs. */
export type MemberEnvironment = Readonly<Record<string, string | undefined>>;
