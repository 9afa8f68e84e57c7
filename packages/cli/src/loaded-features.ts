// Building a feature's schemas is most of pictl's start-up time, so some features are loaded only when a command may need them.
import * as eager from "@pi-controller/catalog/pictl-eager";
import type { FeatureCli } from "@pi-controller/cli-kit";
import { type Definition, definitionsOf } from "@pi-controller/client/definitions";
import { onlyCommandLine } from "./only-command-line.ts";

/** Whether a command line is certainly for an eager feature. Help, completion and typos need all features. */
export function needsOnlyEagerFeatures([first = "", second = ""]: readonly string[]): boolean {
  const word = first === "get" ? second : first;
  return (
    definitionsOf(eager.contracts).some(
      ({ name }) => name.startsWith(`${word}.`) || name.startsWith(`${word}s.`),
    ) ||
    Object.values<FeatureCli>(eager.cli).some(({ customCommands = {} }) =>
      Object.hasOwn(customCommands, first),
    )
  );
}

interface FeatureSet {
  readonly contracts: Readonly<Record<string, object>>;
  readonly cli: Readonly<Record<string, FeatureCli>>;
}

const apps = () => setOf(import("@pi-controller/apps/contract"), import("@pi-controller/apps/cli"));
const devices = () => setOf(import("@pi-controller/devices/contract"), import("@pi-controller/devices/cli"));
const jobs = () => setOf(import("@pi-controller/jobs/contract"), import("@pi-controller/jobs/cli"));
const rules = () => setOf(import("@pi-controller/rules/contract"), import("@pi-controller/rules/cli"));

/** For the most used commands of on-demand features, by their first word: what they need besides the eager features. */
export const featuresByWord: ReadonlyMap<string, readonly (() => Promise<FeatureSet>)[]> = new Map([
  ["apps", [apps]],
  // The rules add warnings to the commands that change a device.
  ["devices", [devices, rules]],
  ["jobs", [jobs]],
  ["run", [jobs]],
  ["shell", [jobs]],
]);

async function setOf(contract: Promise<object>, entry: Promise<{ cli: FeatureCli }>): Promise<FeatureSet> {
  const [only, { cli }] = await Promise.all([contract, entry]);
  return { contracts: { only }, cli: { only: cli } };
}

async function otherFeatures(commandLine: readonly string[]): Promise<readonly FeatureSet[]> {
  const needed = featuresByWord.get(commandLine[0] ?? "");
  if (needed !== undefined) return Promise.all(needed.map((load) => load()));
  return needsOnlyEagerFeatures(commandLine) ? [] : [await import("@pi-controller/catalog/pictl-on-demand")];
}

const sets: readonly FeatureSet[] = [eager, ...(await otherFeatures(onlyCommandLine()))];

export const definitions: readonly Definition[] = sets.flatMap(({ contracts }) => definitionsOf(contracts));
export const features: readonly FeatureCli[] = sets.flatMap(({ cli }) => Object.values<FeatureCli>(cli));
