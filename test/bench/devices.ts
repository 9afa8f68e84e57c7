// How soon a rule reacts to an input, beside the same automation in Home Assistant, and what history costs. Needs root.
import { parseArgs } from "node:util";
import { withCleanup } from "../support/peer-process.ts";
import { median, quantile } from "../support/statistics.ts";
import { measureHistory } from "./devices/history.ts";
import { measureReactions } from "./devices/reactions.ts";
import { isolateThisProgram } from "./house/isolation.ts";

/** A rule is suspended after a burst of 1,000 firings. */
const MAX_EDGES = 900;

const { values } = parseArgs({ options: { edges: { type: "string", default: "500" } } });
const edges = Number(values.edges);
if (!Number.isInteger(edges) || edges < 1 || edges > MAX_EDGES) {
  console.error(`--edges must be from 1 to ${MAX_EDGES}`);
  process.exit(2);
}
isolateThisProgram();

const { homeAssistantMs, ruleMs } = await withCleanup((cleanup) => measureReactions(cleanup, edges));
const p99 = (times: readonly number[]) => quantile(times, 0.99);
for (const [name, times] of Object.entries({ rule: ruleMs, "Home Assistant": homeAssistantMs })) {
  console.log(
    `${name}: median ${median(times).toFixed(2)} ms, p99 ${p99(times).toFixed(2)} ms, ${times.length} edges`,
  );
}
const { mbDay, yearMs } = await measureHistory();
console.log(
  `devices rule_ms=${p99(ruleMs).toFixed(2)} ha_ratio=${(p99(ruleMs) / p99(homeAssistantMs)).toFixed(3)} ` +
    `year_ms=${yearMs.toFixed(1)} mb_day=${mbDay.toFixed(2)}`,
);
