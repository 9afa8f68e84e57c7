import { GENERATION_ANNOTATION, GROUP } from "../runtime/names.ts";

/** In a Deployment with volumes, releases 0.2.0 to 0.4.0 wrote the real generation here, and the highest possible one in its place. */
const FENCED_GENERATION = `${GROUP}/fenced-generation`;

/** @returns the generation of the ClassRuntime that a child was rendered from; NaN if it does not say */
export function renderedGeneration(annotations: Partial<Readonly<Record<string, string>>> = {}): number {
  return Number(annotations[FENCED_GENERATION] ?? annotations[GENERATION_ANNOTATION]);
}
