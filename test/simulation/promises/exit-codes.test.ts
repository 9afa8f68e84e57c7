// Features: all
// Runs every command of pictl against a stub node, which fails in each way that a node can.
import { randomUUID } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Command } from "@pi-controller/cli/commands";
import { afterAll, afterEach, describe, expect, it, vi } from "vitest";
import { hostClock } from "../../../packages/client/src/time.ts";
import { badAnswers, goodAnswer } from "../../support/exit-codes/answers.ts";
import {
  type CommandLine,
  commandLines,
  mismatch,
  type Outcome,
  pictl,
} from "../../support/exit-codes/command-lines.ts";
import { isException } from "../../support/exit-codes/exceptions.ts";
import { type Reply, sessionStatus, startStubNode } from "../../support/exit-codes/stub-node.ts";
import { sample } from "../../support/sample.ts";
import { accepts } from "../../support/valid-input.ts";

const stub = await startStubNode();
const directory = mkdtempSync(join(tmpdir(), "pictl-exits-"));
const env = { PICTL_URL: stub.url, PICTL_TOKEN: "pic_sample" };
afterEach(() => void vi.restoreAllMocks());
afterAll(() => {
  stub.close();
  rmSync(directory, { recursive: true });
});

const followers = ["events list --watch", "nodes list --watch", "status --watch", "logs -f"].map((name) => ({
  name,
  args: "",
}));

async function expectAll(situation: string, code: number, variables: NodeJS.ProcessEnv = env): Promise<void> {
  const wrong: string[] = [];
  const lines = [...sample(commandLines, 15), ...followers];
  for (const line of lines.filter(({ name }) => !isException(situation, name)))
    wrong.push(...mismatch(line.name, await pictl(line, { directory, env: variables }), [code]));
  expect(wrong).toEqual([]);
}

describe("every command", () => {
  it("exits with 4 without a login", () => expectAll("no login", 4, {}));

  it("exits with 3 if the connection is refused", () =>
    expectAll("refused", 3, { ...env, PICTL_URL: stub.closedUrl }));

  it("exits with 3 if the answer is cut off", async () => {
    stub.reply = () => "cut";
    await expectAll("cut", 3);
  });

  it("exits with 3 if the node stays silent", async () => {
    // The download of the root has a real timeout of its own.
    stub.reply = (_, { pathname }) => (pathname === "/root.pem" ? "cut" : "silent");
    const setTimer = hostClock.setTimer.bind(hostClock);
    vi.spyOn(hostClock, "setTimer").mockImplementation((callback) => setTimer(callback, 10));
    await expectAll("silent", 3);
  });

  it.each([
    ["UNAUTHENTICATED", 4],
    ["PERMISSION_DENIED", 4],
    ["NOT_FOUND", 5],
    ["UNAVAILABLE", 1],
    ["DEADLINE_EXCEEDED", 1],
    ["CANCELLED", 1],
  ] as const)("turns a node's %s into %i", async (error, code) => {
    stub.reply = () => ({ error });
    await expectAll(error, code);
  });
});

/** The first item of a list gets the name that the command looks for. */
function goodReply({ output }: Command, name: string | undefined): Reply {
  const answer = goodAnswer(output) as { readonly items?: readonly object[] } | null;
  if (answer?.items?.[0] === undefined) return { answer };
  const named = { ...answer, items: [{ ...answer.items[0], name }] };
  return { answer: accepts(output, named) ? named : answer };
}

/** Runs a command against a node on which all is well, except where `fault` gives a reply. */
function runWith(
  line: Pick<CommandLine, "args" | "name">,
  fault: (procedure: Command) => Reply | undefined,
): Promise<Outcome> {
  const token = randomUUID();
  stub.reply = (procedure, { searchParams }, authorization) => {
    // A command that failed may have left a parallel request on its way, which must not count for this one.
    if (authorization !== undefined && authorization !== `Bearer ${token}`) return "cut";
    if (procedure === undefined) return { answer: sessionStatus };
    const name = searchParams.get("search") ?? /^\w+(?= |$)/.exec(line.args)?.[0] ?? "sample";
    return fault(procedure) ?? goodReply(procedure, name);
  };
  return pictl(line, { directory, env: { ...env, PICTL_TOKEN: token } });
}

function inBothFormats(line: CommandLine): readonly CommandLine[] {
  return line.hasJson ? [line, { ...line, args: `${line.args} -o json` }] : [line];
}

/** Whether an answer is the outcome of an action, plan or test, as opposed to a state that is only shown. */
function isOutcome({ effect, name }: Command): boolean {
  return effect !== "read" || /plan|probe|doctor|diagnose|operations\.get/.test(name);
}

/** A command that polls must find the same failed state there. */
function inSameState({ output }: Command, sign: string): Reply | undefined {
  const state = /\.state=.+/.exec(sign)?.[0];
  return state === undefined
    ? undefined
    : badAnswers(output, goodAnswer(output)).find((each) => each.sign.endsWith(state));
}

async function unreportedFailures(line: CommandLine): Promise<string[]> {
  const asked = new Set<Command>();
  const good = await runWith(line, (procedure) => void asked.add(procedure));
  const decisive = (line.procedure ? [line.procedure] : [...asked]).filter(isOutcome);
  const cases = decisive
    .flatMap((procedure) =>
      badAnswers(procedure.output, goodAnswer(procedure.output)).map((bad) => ({ ...bad, procedure })),
    )
    .filter(({ sign }) => !isException("bad answer", `${line.name} ${sign}`));
  // A failure proves nothing unless the command succeeds otherwise.
  if (cases.length > 0 && good.code !== 0) return mismatch(`${line.name} with good answers`, good, [0]);
  const wrong: string[] = [];
  for (const { answer, procedure, sign } of cases) {
    for (const each of inBothFormats(line)) {
      const outcome = await runWith(each, (other) =>
        other === procedure ? { answer } : inSameState(other, sign),
      );
      wrong.push(...mismatch(`${line.name} ${sign}`, outcome, line.name === "run" ? [130, 255] : [1, 6]));
    }
  }
  return wrong;
}

const answerable = commandLines.filter(
  ({ name, procedure }) => procedure?.yields !== true && !isException("good answers", name),
);

it("fails every action whose answer reports a failure, also with -o json", async () => {
  const wrong: string[] = [];
  const actions = answerable.filter(({ procedure }) => procedure === undefined || isOutcome(procedure));
  for (const line of sample(actions, 30)) wrong.push(...(await unreportedFailures(line)));
  expect([...new Set(wrong)]).toEqual([]);
});

it("exits with 3 if the node is lost after the names have been looked up", async () => {
  const wrong: string[] = [];
  for (const line of sample(answerable, 20)) {
    let isLost = false;
    const outcome = await runWith(line, (procedure) => {
      isLost ||= line.procedure ? procedure === line.procedure : procedure.name !== "nodes.list";
      return isLost ? "cut" : undefined;
    });
    if (isLost) wrong.push(...mismatch(line.name, outcome, [3]));
  }
  expect(wrong).toEqual([]);
});

/** The good answer, with its operation in another state. Undefined if it has no operation. */
function withOperation({ output }: Command, state: object): Reply | undefined {
  const answer = new Object(goodAnswer(output)) as { readonly operation?: object };
  if ("cancellable" in answer) return { answer: { ...answer, ...state } };
  return answer.operation instanceof Object && !("id" in answer)
    ? { answer: { ...answer, operation: { ...answer.operation, ...state } } }
    : undefined;
}

it.each([
  ["fails", 1],
  ["is out of reach for good", 3],
])("ends every wait for an operation that %s with %i", async (_, code) => {
  const now = performance.now.bind(performance);
  let skippedMs = 0;
  vi.spyOn(performance, "now").mockImplementation(() => now() + skippedMs);
  const starters = answerable.filter(
    ({ procedure }) => procedure && procedure.effect !== "read" && withOperation(procedure, {}),
  );
  const wrong: string[] = [];
  for (const line of sample(starters.flatMap(inBothFormats), 3)) {
    const outcome = await runWith(line, (procedure) => {
      if (procedure.name !== "operations.get")
        return withOperation(procedure, { state: "running", endedAt: null });
      skippedMs += 3_600_000;
      return code === 3 ? "cut" : withOperation(procedure, { state: "failed" });
    });
    wrong.push(...mismatch(line.name, outcome, [code]));
  }
  expect(wrong).toEqual([]);
});

it("fails every long poll whose --wait runs out", async () => {
  const nothing = { chunks: [], runs: [], isDone: false, data: "", end: null };
  for (const { args, name, procedure } of answerable) {
    if (procedure?.effect !== "read" || !("waitMs" in procedure.input.shape)) continue;
    const answer = { ...(goodAnswer(procedure.output) as object), ...nothing };
    const outcome = await runWith({ name, args: `${args} --wait 1s` }, (each) =>
      each === procedure ? { answer } : undefined,
    );
    expect(outcome, name).toEqual({ code: 1, stderr: "Nothing new arrived in time\n" });
  }
});

it("fails the status if the problems cannot be read", async () => {
  const outcome = await runWith({ name: "status", args: "" }, ({ name }) =>
    name === "problems.list" ? "cut" : undefined,
  );
  expect(outcome).toEqual({ code: 3, stderr: expect.stringContaining("The status is incomplete") });
});

it("fails the cancellation of an operation that has finished", async () => {
  expect((await runWith({ name: "operations cancel", args: "0".repeat(26) }, () => undefined)).code).toBe(1);
});

it.each([
  ["Deleted", 0],
  ["Deleting", 1],
])("ends a deployment's deletion that settles as %s with %i", async (state, code) => {
  const outcome = await runWith({ name: "apps delete --kind cluster", args: "hello" }, ({ output }) => {
    const good = goodAnswer(output) as { readonly status: object };
    return { answer: { ...good, revision: null, status: { ...good.status, state } } };
  });
  expect(outcome.code).toBe(code);
});

it("stops following logs when the login ends", async () => {
  let reads = 0;
  const outcome = await runWith({ name: "logs", args: "kitchen -f" }, ({ name }) =>
    name === "nodes.logs" && ++reads > 1 ? { error: "UNAUTHENTICATED" } : undefined,
  );
  expect(outcome.code).toBe(4);
});
