import { DOCKER_CHAIN } from "../root/nft-rules.ts";

/** Whether confirmed rules filter Docker's ports. Those of releases up to 0.3.0 do not, until a user confirms them again. */
export function isFilteringDocker(text: string): boolean {
  return text.includes(DOCKER_CHAIN);
}
