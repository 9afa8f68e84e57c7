import { defineManifest, eventText, meshEvent, writableByOperators } from "@pi-controller/schema";
import * as z from "zod";

export const manifest = defineManifest({
  name: "rules",
  resources: { rules: writableByOperators },
  events: {
    "rules.alarm.raised": meshEvent(
      { name: z.string(), title: z.string(), severity: z.string() },
      ({ name, title }) => eventText.bad(`raised the alarm “${title}” of rule ${name}`),
    ),
    "rules.alarm.ended": meshEvent(
      { name: z.string(), title: z.string(), reason: z.string().optional() },
      ({ name, reason, title }) =>
        reason === undefined
          ? eventText.good(`cleared the alarm “${title}” of rule ${name}`)
          : eventText.info(`ended the alarm “${title}” of rule ${name}: ${reason}`),
    ),
    "rules.rule.failed": meshEvent(
      { name: z.string(), displayName: z.string().optional(), reason: z.string() },
      ({ name, reason }) => eventText.bad(`cannot run rule ${name}: ${reason}`),
    ),
    "rules.rule.interrupted": meshEvent(
      { name: z.string(), displayName: z.string().optional(), reason: z.string() },
      ({ name, reason }) => eventText.bad(`could not finish rule ${name}: ${reason}`),
    ),
    "rules.rule.suspended": meshEvent(
      { name: z.string(), displayName: z.string().optional(), reason: z.string() },
      ({ name, reason }) => eventText.bad(`suspended rule ${name}: ${reason}`),
    ),
  },
  stateFiles: {
    /** The rules that this node runs. */
    rules: {
      name: "rules.json",
      backup: { part: "rules" },
      whenFull: "spill",
      ifLost:
        "this node's rules are read from the mesh's copy again. Any that still do not run have to be saved again",
    },
    /** The last change that this node has applied to each of its rules. */
    appliedChanges: {
      name: "rule-changes-applied.json",
      backup: { omitted: "derived" },
      whenFull: "spill",
      ifLost: "a change of a rule that was waiting for this node may have to be made again",
    },
  },
});
