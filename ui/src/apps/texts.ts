import type { RevisionView, UnitView } from "@pi-controller/deployments/contract";

/** A fraction as `99.95%`. It rounds down, so that an availability never looks better than it is. */
export function formatPercent(fraction: number): string {
  return `${Math.floor(Number((fraction * 1e6).toPrecision(12))) / 1e4}%`;
}

/** Sums replica counts, as in `2 of 3`; `? of 3` if one of their clusters is not reporting. */
export function readyText(
  counts: readonly { readonly ready: number; readonly desired: number }[],
  units: readonly Pick<UnitView, "state">[],
): string {
  const sum = (field: "desired" | "ready") => counts.reduce((total, each) => total + each[field], 0);
  const ready = units.some(({ state }) => state === "Unknown") ? "?" : sum("ready");
  return `${ready} of ${sum("desired")}`;
}

export function requirementTexts(requirements: RevisionView["requirements"]): readonly string[] {
  const { availability, cpuTarget, isRecommendOnly, minThroughputRps, p99LatencyMs } = requirements;
  return [
    availability !== undefined && `${formatPercent(availability)} availability`,
    minThroughputRps !== undefined && `${minThroughputRps} requests a second`,
    cpuTarget !== undefined && `${formatPercent(cpuTarget)} CPU`,
    p99LatencyMs !== undefined && `p99 latency of ${p99LatencyMs} ms`,
    isRecommendOnly && "scaling is only recommended",
  ].filter((text) => text !== false);
}

/** The shortest file that deploys a web container, named after its image. */
export function sourceForImage(image: string): string {
  const repository = image.replace(/@.*/, "").split("/").at(-1)?.split(":")[0] ?? "";
  const name = repository
    .replace(/[^a-z0-9]+/g, "-")
    .replace(/^[^a-z]+/, "")
    .slice(0, 30)
    .replace(/-$/, "");
  return `name: ${name || "app"}\nimage: ${image}\nport: 8080\navailability: 99%\n`;
}

/** A file that deploys one class of a stored package. JSON's quoting is valid YAML. */
export function sourceForClass(name: string, version: string, classKey: string): string {
  const [packageName, packageVersion, key] = [name, version, classKey].map((text) => JSON.stringify(text));
  return `key: ${key}\npackage_name: ${packageName}\npackage_version: ${packageVersion}\nclass_key: ${key}\nnfr_requirements:\n  availability: 0.99\n`;
}

type ScalingDecision = Pick<NonNullable<UnitView["scaling"]>[number], "from" | "isApplied" | "to">;

export function scalingText({ from, isApplied, to }: ScalingDecision): string {
  if (from === to) return `Stayed at ${to}`;
  return isApplied ? `Scaled from ${from} to ${to}` : `Recommends ${to} instead of ${from}`;
}

/** More text makes the page slow on a phone. */
const MAX_RESPONSE_BYTES = 64 * 1024;

/** The start of a function's response as UTF-8 text, or a note if it is binary. */
export function responseText(body: Uint8Array): string {
  const start = body.subarray(0, MAX_RESPONSE_BYTES);
  if (start.includes(0)) return "The response is not text.";
  const text = new TextDecoder().decode(start);
  return start.length < body.length ? `${text}\n… cut off after ${MAX_RESPONSE_BYTES / 1024} KiB` : text;
}
