// Release 0.1.0 would render an app without its volumes. A fenced child claims the highest possible generation, so that release takes
// its own view to be out of date, and leaves the child alone.
import { GROUP } from "../runtime/names.ts";

type Annotations = Readonly<Record<string, string>>;

const GENERATION = `${GROUP}/generation`;
const FENCED_GENERATION = `${GROUP}/fenced-generation`;

/** Records the generation of the ClassRuntime that a child is rendered from. */
export function generationAnnotations(generation: number, isFenced = false): Annotations {
  if (!isFenced) return { [GENERATION]: String(generation) };
  return { [GENERATION]: String(Number.MAX_SAFE_INTEGER), [FENCED_GENERATION]: String(generation) };
}

/** @returns the generation that a child was rendered from; NaN if it does not say */
export function renderedGeneration(annotations: Partial<Annotations> = {}): number {
  return Number(annotations[FENCED_GENERATION] ?? annotations[GENERATION]);
}
