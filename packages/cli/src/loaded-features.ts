// Building a feature's schemas is most of pictl's start-up time, so some features are loaded only when a command may need them.
import * as eager from "@pi-controller/catalog/pictl-eager";
import type { FeatureCli } from "@pi-controller/cli-kit";
import { type Definition, definitionsOf } from "@pi-controller/client/definitions";
import { onlyCommandLine } from "./quick-start.ts";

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

async function otherFeatures(commandLine: readonly string[]): Promise<readonly FeatureSet[]> {
  // `apps up` competes with `docker compose up`, so it does not wait for unrelated features.
  if (commandLine[0] === "apps") {
    const [apps, { cli }] = await Promise.all([
      import("@pi-controller/apps/contract"),
      import("@pi-controller/apps/cli"),
    ]);
    return [{ contracts: { apps }, cli: { apps: cli } }];
  }
  return needsOnlyEagerFeatures(commandLine) ? [] : [await import("@pi-controller/catalog/pictl-on-demand")];
}

const sets: readonly FeatureSet[] = [eager, ...(await otherFeatures(onlyCommandLine()))];

export const definitions: readonly Definition[] = sets.flatMap(({ contracts }) => definitionsOf(contracts));
export const features: readonly FeatureCli[] = sets.flatMap(({ cli }) => Object.values<FeatureCli>(cli));
