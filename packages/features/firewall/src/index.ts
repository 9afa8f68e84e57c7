// Each node lets in only what it uses. `rules.ts` derives the rules, and `root/` applies them on trial.
export { firewallFeature } from "./feature.ts";
export { peerPorts } from "./peer-ports.ts";
