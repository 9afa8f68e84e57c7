export type { ClusterAccess, KubeApi } from "./cluster-access.ts";
export { createInNamespace } from "./create-in-namespace.ts";
export {
  KubeClient,
  KubeError,
  type KubeEvent,
  unlessConflict,
  unlessNotFound,
  withKube,
} from "./kube-client.ts";
export { KubeConnection } from "./kube-connection.ts";
export { isNewer, type KubeObject, KubeWatch, type KubeWatchComponents } from "./kube-watch.ts";
export {
  formatKubeconfig,
  type KubeAccess,
  type KubeAdmin,
  parseKubeAccess,
  parseKubeconfig,
} from "./kubeconfig.ts";
export { LeaderElection } from "./leader-election.ts";
export { WorkQueue } from "./work-queue.ts";
