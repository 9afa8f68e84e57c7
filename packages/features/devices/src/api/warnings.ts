import { errorMessage } from "@pi-controller/runtime";

/** For the steps after a move, none of which must keep the others from running. @param consequence begins the warning */
export async function warningIfFails(consequence: string, step: () => Promise<unknown>): Promise<string[]> {
  try {
    await step();
    return [];
  } catch (error) {
    return [`${consequence}: ${errorMessage(error)}`];
  }
}

/** For a tripped output whose rules have not followed it. */
export function lacksBlocks(output: string, rules: readonly string[]): string {
  return `${output} stays off, because it lacks the block of ${rules.join(" and ")}. Do not reset it before that is back: it would run unprotected`;
}
