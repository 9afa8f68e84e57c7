// Nodes of 0.2.0 refuse a channel that has an unknown topic, or none. So `security` is kept beside the signed record.
import { type BasicTopic, basicTopicsOf, type Topic } from "../contract/index.ts";

/**
 * All topics of a channel. Unless its owner has chosen, a channel that reports nodes reports security too.
 *
 * @param chosen ignored if it contradicts the record, which a node of 0.2.0 may have changed since
 */
export function allTopicsOf(basic: readonly BasicTopic[], chosen: readonly Topic[] | undefined): Topic[] {
  if (chosen !== undefined && basicTopicsOf(chosen).join() === basic.join()) return [...chosen];
  return basic.includes("nodes") ? [...basic, "security"] : [...basic];
}
