import { describe, expect, it } from "vitest";
import { serveAgentTokens } from "./admitted-agents.ts";
import type { UpkeepComponents } from "./components.ts";

const cluster = { id: "home", uid: "01KCWQ7M1V0000000000000000" };

interface Situation {
  /** Whether the server has seen the caller in Kubernetes. */
  readonly isAdmitted: boolean;
  /** Whether the caller says that it is a member, and has not been removed. */
  readonly isListed: boolean;
  readonly ownRole: string;
}

function askForToken({ isAdmitted, isListed, ownRole }: Situation): Promise<unknown> {
  const agent = { node: "b", cluster, kubeName: "pi-b", role: "agent", state: "member" };
  const answer = Promise.withResolvers<unknown>();
  serveAgentTokens({
    own: { get: () => ({ role: ownRole }) },
    documents: { own: { collection: () => new Map(isAdmitted ? [["b", agent]] : []) } },
    directory: { nodesOf: () => (isListed ? [{ record: agent }] : []) },
    host: { kubeconfig: () => Promise.reject(new Error("Kubernetes was asked")) },
    network: {
      handle: (_method: string, handler: (request: object) => Promise<unknown>) =>
        answer.resolve(handler({ from: "b", payload: new Uint8Array() })),
    },
  } as unknown as UpkeepComponents);
  return answer.promise;
}

describe("a request for an agent token", () => {
  const valid: Situation = { isAdmitted: true, isListed: true, ownRole: "server" };

  it.each([
    ["from a node that only claims to be a member", { isAdmitted: false }],
    ["from a node that was removed", { isListed: false }],
    ["by a node that is no longer a server", { ownRole: "agent" }],
  ])("is refused %s", async (_what, change) => {
    await expect(askForToken({ ...valid, ...change })).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  });

  it("is checked against Kubernetes once the other checks pass", async () => {
    await expect(askForToken(valid)).rejects.toThrow("Kubernetes was asked");
  });
});
