export { type HistoryOptions, type HistoryPorts, historyFeature } from "./feature.ts";
