import type { ManagedKeyOf } from "@pi-controller/schema";
import { secretsFormat } from "../secrets/index.ts";
import type { StateFormat, StateHandle } from "../state/index.ts";

/** A state file's real format, with entries such as its feature writes. */
export interface StateSample {
  readonly format: StateFormat<unknown, StateHandle>;
  readonly values: readonly unknown[];
}

/** A feature exports these as `stateSamples` from `src/testing/state-samples.ts`, for the test that damages every state file. */
export type StateSamples<Declared> = Readonly<Record<ManagedKeyOf<Declared>, StateSample>>;

/** @param values two or more that differ */
export function stateSample<Value>(
  format: StateFormat<Value, StateHandle<Value>>,
  values: readonly NoInfer<Value>[],
): StateSample {
  return { format: format as unknown as StateSample["format"], values };
}

/** For a feature's file of secrets. */
export const secretsSample = stateSample(secretsFormat, [
  { text: '["c2FsdA==","hunter2"]' },
  { text: '["cGVwcGVy","correct horse"]', note: { id: 1 } },
]);
