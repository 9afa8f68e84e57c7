import { registerNode } from "@pi-controller/nodes/contract";
import { nodeRegistrationSchema, parseInput } from "@pi-controller/schema";
import { nodePath } from "../nodes/paths.ts";
import { navigate } from "../route/location.ts";
import { useSession } from "../session/session-context.ts";

/** The peer dials the address first, and waits for the node that answers to join. */
const REGISTER_TIMEOUT_MS = 30_000;

/** Returns a function that registers a machine, and opens its page with the given query. It throws MeshError. */
export function useRegister(onDone: () => void): (registration: object, query?: string) => Promise<void> {
  const session = useSession();
  return async (registration, query = "") => {
    const input = parseInput(nodeRegistrationSchema, registration, "registration");
    const node = await session.client.call(registerNode, input, { timeoutMs: REGISTER_TIMEOUT_MS });
    session.applyNode(node);
    onDone();
    navigate(nodePath(node.id) + query);
  };
}
