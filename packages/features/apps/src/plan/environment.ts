import { type SecretFile, variablesOf } from "../files/index.ts";
import type { ComposeService } from "./compose-config.ts";
import { type ComposeApp, type Finding, remark } from "./facts.ts";

const MAX_NAMES = 8;

/** Names the variables that a service gains or loses, except those that the plan already lists for their files. */
export function* checkEnvironment(
  app: ComposeApp,
  before: ComposeApp,
  files: Readonly<Record<"next" | "old", readonly SecretFile[]>>,
): Generator<Finding> {
  const namesIn = (all: readonly SecretFile[]): string[] =>
    all.flatMap(({ text }) => [...variablesOf(text).keys()]);
  const [next, old] = [namesIn(files.next), namesIn(files.old)];
  const namesOf = (service: ComposeService): string[] =>
    Object.keys(service["environment"] ?? {}).filter((name) => next.includes(name) === old.includes(name));
  for (const service of app.config.services) {
    const former = before.config.services.find(({ name }) => name === service.name) ?? service;
    for (const [verb, one, other] of [
      ["removed from", former, service],
      ["added to", service, former],
    ] as const) {
      const shared = new Set(namesOf(other));
      const names = namesOf(one).filter((name) => !shared.has(name));
      const more = names.length > MAX_NAMES ? ` and ${names.length - MAX_NAMES} more` : "";
      if (names.length > 0)
        yield remark(`Variables ${verb} ${service.name}: ${names.slice(0, MAX_NAMES).join(", ")}${more}.`);
    }
  }
}
