import { type Caller, exitCodes, plainText, type Terminal } from "@pi-controller/cli-kit";
import { followOperation } from "@pi-controller/operations/cli";
import { getOperation, type OperationView } from "@pi-controller/operations/contract";
import { MeshError } from "@pi-controller/schema";

/** A request waits for Compose and the registries on each node, and perhaps for a password check. */
export const SLOW_CALL = { timeoutMs: 5 * 60_000 } as const;
/** A small app starts within seconds, so the usual half second between polls would be noticed. */
const FIRST_INTERVAL_MS = 100;

/** Explains that a request that has timed out may still have started its operation. */
export function rethrowWithAdvice(error: unknown): never {
  if (!(error instanceof MeshError && error.code === "DEADLINE_EXCEEDED")) throw error;
  const message = `${error.message}\nIt may have started. Before you try again, see: pictl operations list`;
  throw new MeshError(error.code, message, { ...error.details, cause: error });
}

/** Shows an operation's progress, unless `waits` is false. @returns the exit code, and the operation as it was last seen */
export async function awaitOperation(
  { client, terminal }: { readonly client: Caller; readonly terminal: Terminal },
  started: OperationView,
  waits: boolean,
): Promise<{ readonly code: number; readonly operation: OperationView }> {
  if (!waits) {
    terminal.note(`Started: ${plainText(started.title)}\nTo follow it: pictl operations get ${started.id}\n`);
    return { code: exitCodes.done, operation: started };
  }
  let operation = started;
  const get = async (id: string) => (operation = await client.call(getOperation, { id }));
  const code = await followOperation(get, started, { terminal, firstIntervalMs: FIRST_INTERVAL_MS });
  return { code, operation };
}
