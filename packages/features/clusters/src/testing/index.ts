export { evictPods } from "../kube/evict-pods.ts";
export { isReady, listKubeNodes } from "../kube/kube-nodes.ts";
export { planCreation } from "../plans/create-cluster.ts";
export { kubeHealthCollection } from "../records.ts";
export { removalNoticesCollection } from "../removal-notices.ts";
export { admittedAgentsCollection } from "../upkeep/admitted-agents.ts";
export { loseCoordinator, momentsOf } from "./coordinator-loss.fixture.ts";
export { writeK3sFiles } from "./k3s-program.ts";
export { clusterRecord } from "./members.fixture.ts";
