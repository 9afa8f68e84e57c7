export { type HistoryPorts, historyFeature } from "./feature.ts";
