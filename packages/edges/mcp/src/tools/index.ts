import type { Tool } from "../tool.ts";
import { findApps } from "./apps.ts";
import { applyPlan, planChange } from "./changes.ts";
import { deploy, findDeployments } from "./deployments.ts";
import { operateDevice, readDevices, reportReadings } from "./devices.ts";
import { explainNode, listRecentEvents, readLogs } from "./diagnosis.ts";
import { readDeviceHistory } from "./history.ts";
import { runJob, waitFor } from "./jobs.ts";
import { findNodes, getOverview } from "./overview.ts";
import { readPins, setPin, stopOutputs } from "./pins.ts";
import { readProblems } from "./problems.ts";
import { readRules } from "./rules.ts";

/** All tools, in the order in which clients list them. */
export const tools: readonly Tool[] = [
  getOverview,
  readProblems,
  findNodes,
  explainNode,
  listRecentEvents,
  readLogs,
  readDevices,
  readDeviceHistory,
  operateDevice,
  reportReadings,
  readRules,
  readPins,
  setPin,
  stopOutputs,
  runJob,
  findApps,
  findDeployments,
  deploy,
  planChange,
  applyPlan,
  waitFor,
];
