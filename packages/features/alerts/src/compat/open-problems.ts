import type { Topic } from "../contract/index.ts";

const TOPICS_BY_PREFIX: readonly (readonly [string, Topic])[] = [
  ["voltage", "voltage"],
  ["temperature", "temperature"],
  ["disk", "disks"],
  ["storage", "disks"],
  ["device ", "sensors"],
  ["unreliable ", "sensors"],
  ["stuck ", "sensors"],
  ["trip ", "stops"],
  ["unknown block ", "rules"],
  ["app backup ", "backups"],
  ["app ", "jobs"],
];

/** Releases up to 0.3.0 stored only the key of a problem that they had reported. */
export function describeKey(key: string): { readonly title: string; readonly topic: Topic } {
  const [, topic = "nodes"] = TOPICS_BY_PREFIX.find(([prefix]) => key.startsWith(prefix)) ?? [];
  return { title: `the problem "${key}"`, topic };
}
