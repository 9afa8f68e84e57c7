import type { AskingNode, PlannedStep } from "@pi-controller/operations";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it } from "vitest";
import { agentTokens, answerQuestions } from "./answer-questions.ts";

type Components = Parameters<typeof answerQuestions>[0];
type Answer = Parameters<Components["operations"]["handle"]>[1];

const cluster = { id: "home", uid: "01K4XG7YQ00000000000000002" };
const node = "12D3KooWagent";

/** This node's handlers. They must check the plan before they touch the machine. */
function answers(): ReadonlyMap<string, Answer> {
  const found = new Map<string, Answer>();
  const handle: Components["operations"]["handle"] = (question, answer) => {
    found.set(question, answer);
    return () => void found.delete(question);
  };
  answerQuestions({ operations: { handle }, own: { get: () => undefined } } as unknown as Components);
  return found;
}

function asker(input: object, action = "clusters.prepare"): AskingNode {
  const step: PlannedStep = { id: "prepare.pi-b", node, action, input, title: "Prepare pi-b", after: [] };
  return { node, operation: "01K4XG7YQ00000000000000001", isUndoing: false, steps: [step] };
}

describe("handling requests from joining nodes", () => {
  const planned = { cluster, kubeName: "pi-b", role: "agent" };

  it.each([
    ["another role", asker(planned), { ...planned, role: "server" }],
    ["another name", asker(planned), { ...planned, kubeName: "pi-a" }],
    [
      "another cluster",
      asker({ ...planned, cluster: { ...cluster, uid: "01K4XG7YQ00000000000000003" } }),
      planned,
    ],
    ["a step that adds no node", asker(planned, "clusters.upgrade"), planned],
  ])("rejects a request that does not match the plan: %s", async (_what, from, asked) => {
    for (const question of ["clusters.join", "clusters.forget-node"]) {
      await expect(answers().get(question)?.(asked, from)).rejects.toMatchObject({
        code: "PERMISSION_DENIED",
      });
    }
  });

  it("issues no token to a node whose step is being undone", async () => {
    const leaving = { ...asker(planned), isUndoing: true };
    await expect(answers().get("clusters.join")?.(planned, leaving)).rejects.toMatchObject({
      code: "PERMISSION_DENIED",
    });
  });

  it("lets a request that matches the plan through to the server check", async () => {
    await expect(answers().get("clusters.join")?.(planned, asker(planned))).rejects.toMatchObject({
      code: "FAILED_PRECONDITION",
      message: "This node is not a server of cluster home",
    });
  });
});

const again = { id: "home", uid: "01K4XG7YQ00000000000000003" };

it("shares one token among agents that join the same cluster within a minute", async () => {
  const clock = new VirtualClock();
  let made = 0;
  const createAgentToken = async () => {
    made += 1;
    if (made === 4) throw new Error("K3s is busy");
    return `token ${made}`;
  };
  const tokenFor = agentTokens({ clock, host: { createAgentToken } } as unknown as Components);
  expect(await Promise.all([tokenFor(cluster), tokenFor(cluster)])).toEqual(["token 1", "token 1"]);
  expect(await tokenFor(again)).toBe("token 2");
  await clock.advance(59_000);
  expect(await tokenFor(again)).toBe("token 2");
  await clock.advance(1_000);
  expect(await tokenFor(again)).toBe("token 3");
  await expect(tokenFor(cluster)).rejects.toThrow("K3s is busy");
  expect(await tokenFor(cluster)).toBe("token 5");
});
