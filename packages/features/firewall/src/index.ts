// The firewall of each node: open is what the node uses, and nothing else. `rules.ts` says what that is; the root helper
// makes rules of it, tries them, and takes them back by itself unless somebody still gets in.
export { removeFirewall } from "./cleanup.ts";
export { firewallFeature } from "./feature.ts";
export type { UsedNetwork } from "./rules.ts";
