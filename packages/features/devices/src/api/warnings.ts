import { errorMessage } from "@pi-controller/runtime";

/** For the steps after a move or a rename, none of which must keep the others from running. @param consequence begins the warning */
export async function warningIfFails(consequence: string, step: () => Promise<unknown>): Promise<string[]> {
  try {
    await step();
    return [];
  } catch (error) {
    return [`${consequence}: ${errorMessage(error)}`];
  }
}
