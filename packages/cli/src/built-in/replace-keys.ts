import { setTimeout as sleep } from "node:timers/promises";
import {
  REKEYING_TIMEOUT_MS,
  rekeyPlanText,
  rekeyProblems,
  rekeyResultText,
  rekeyStatusText,
} from "@pi-controller/backups/cli";
import {
  finishRekeying,
  getRekeying,
  planRekeying,
  type RekeyPlan,
  startRekeying,
} from "@pi-controller/backups/contract";
import {
  askPassword,
  askYesOrNo,
  type Caller,
  type CommandEnvironment,
  type CustomCommand,
  contextFlag,
  type Environment,
  PASSWORD_VARIABLE,
  plainText,
  readArguments,
  type Terminal,
  UsageError,
  workFailed,
} from "@pi-controller/cli-kit";
import { type Client, createClient } from "@pi-controller/client";
import { MeshError } from "@pi-controller/schema";
import { type Connection, connectionOf } from "../connection/contexts.ts";
import { login } from "../connection/login.ts";
import { transportOf } from "../connection/transport.ts";

const NEW_PASSWORD_VARIABLE = "PICTL_NEW_PASSWORD";
const SLOW = { timeoutMs: REKEYING_TIMEOUT_MS };
const POLL_MS = 1_000;
/** For this node to restart, and again for the others to follow. */
const PATIENCE_MS = 180_000;
const TOKEN_DAYS = 90;

const flags = {
  nodes: { value: "NAME,...", help: "The nodes that are still yours; prompted for if omitted" },
  "leave-out": { value: "KIND/NAME", multiple: true, help: "An item of the plan that must not carry over" },
  "dry-run": { help: "Only show the plan" },
  context: contextFlag,
} as const;

export const replaceKeysCommand: CustomCommand = {
  summary: "Replace all keys, passwords and tokens of the mesh after a theft",
  description: `Shows a plan, moves the nodes that you choose to a new mesh, logs you in there, and restores rules, jobs and settings. It prints
the new emergency kit and the other users' passwords, once. Scripts pass the passwords in ${PASSWORD_VARIABLE} and ${NEW_PASSWORD_VARIABLE}.`,
  flags,
  example: "--nodes pi-a,pi-b --leave-out users/eve",
  run: replaceKeys,
};

async function replaceKeys(args: readonly string[], environment: CommandEnvironment): Promise<void> {
  const { env, terminal } = environment;
  const { values } = readArguments(args, flags, 0);
  const connection = await connectionOf(env, values.context);
  const former = clientOf(connection);
  const plan = await former.call(planRekeying, {}, SLOW);
  const planText = await rekeyPlanText(plan, terminal.columns);
  const named = values.nodes === undefined ? undefined : namedNodes(plan, values.nodes);
  const listed = values["leave-out"] === undefined ? undefined : checkedItems(plan, values["leave-out"]);
  if (values["dry-run"]) return terminal.print(planText);
  terminal.keepOutputPrivate?.();
  terminal.note(`${planText}\n`);

  const nodes = named ?? (await askNodes(plan, terminal));
  const leaveOut = listed ?? (named === undefined ? checkedItems(plan, await askLeftOut(terminal)) : []);
  const left = plan.nodes.filter((node) => !node.isSelf && !nodes.includes(node)).map(({ name }) => name);
  terminal.note(`Left out: ${plainText([...left, ...leaveOut].join(", ")) || "nothing"}\n`);
  const { node: formerNode, principal } = await former.session.status();
  const [password, newPassword] = [await askPassword(environment), await askNewPassword(environment)];
  const request = { plan: plan.id, nodes: nodes.map(({ id }) => id), leaveOut, password, newPassword };
  const result = await former.call(startRekeying, request, SLOW);
  terminal.print(await rekeyResultText(result));
  terminal.note(
    "\nThe keys are replaced. If this is interrupted, log in on the same node and run: pictl security keys finish\n",
  );

  // A proxy's or the user's own certificate stays the same.
  const isUnderMeshRoot = connection.rootCertificate !== null && connection.systemTrustHost === undefined;
  await untilRestarted(
    { ...connection, rootCertificate: isUnderMeshRoot ? result.rootCertificate : null },
    formerNode,
  );
  const context = await login(
    {
      address: connection.urls[0],
      byBrowser: false,
      userName: principal?.userName,
      fingerprint: isUnderMeshRoot ? result.rootFingerprint : undefined,
      tokenDays: TOKEN_DAYS,
      name: values.context,
    },
    { env: { ...env, [PASSWORD_VARIABLE]: newPassword }, terminal },
  );
  const mesh = clientOf(await connectionOf(env, context));
  terminal.note("Waiting for the nodes to move\n");
  await untilMoved(
    mesh,
    nodes.filter(({ isAlive }) => isAlive),
  );
  const status = await mesh.call(finishRekeying, { password: newPassword }, SLOW);
  terminal.note(`\n${await rekeyStatusText(status)}`);
  const problems = rekeyProblems(status);
  if (problems.length > 0) throw workFailed(problems.join("\n"));
}

/** Talks only to the node of the login. Other commands fail over to any member, which here may be the thief's. */
function clientOf({ socketPath, token, urls: [baseUrl = ""], ...trust }: Connection): Client {
  const credentials = token === null ? {} : { credentials: { bearer: token } };
  return createClient({
    baseUrl,
    ...credentials,
    ...transportOf({ ...trust, issuerKeys: undefined }, socketPath),
  });
}

type Nodes = RekeyPlan["nodes"];

/** @throws UsageError for a name that no node has, or several: a thief can give theirs any name */
function namedNodes({ nodes }: RekeyPlan, list: string): Nodes {
  return wordsOf(list).flatMap((word) => {
    const found = nodes.filter(({ fingerprint, id, name }) => [fingerprint, id, name].includes(word));
    if (found.length === 1) return found;
    throw new UsageError(
      `--nodes: “${word}” must be the name or fingerprint of exactly one node in the plan`,
    );
  });
}

/** @throws UsageError for an id that is not in the plan */
function checkedItems({ items }: RekeyPlan, ids: readonly string[]): string[] {
  const unknown = ids.find((each) => !items.some(({ id }) => id === each));
  if (unknown === undefined) return [...ids];
  const example = items.find(({ name }) => name === unknown)?.id ?? "users/NAME";
  throw new UsageError(
    `--leave-out: “${unknown}” must be an item of the plan, written as KIND/NAME, such as ${plainText(example)}`,
  );
}

async function askNodes({ nodes }: RekeyPlan, terminal: Terminal): Promise<Nodes> {
  const chosen = [];
  for (const node of nodes) {
    const question = `Do you still have ${plainText(node.name)} (${node.fingerprint}), and has nobody copied its card?`;
    if (node.isSelf || (await askYesOrNo(terminal, question))) chosen.push(node);
  }
  return chosen;
}

async function askLeftOut(terminal: Terminal): Promise<string[]> {
  return wordsOf(await terminal.ask("Items to leave out, such as users/eve, jobs/miner (Enter for none): "));
}

function wordsOf(list: string): string[] {
  return list.split(/[\s,]+/).filter((word) => word !== "");
}

async function askNewPassword({ env, terminal }: Environment): Promise<string> {
  const known = env[NEW_PASSWORD_VARIABLE];
  if (known !== undefined) return known;
  if (!terminal.isInteractive)
    throw new UsageError(
      `There is no terminal to ask for the new password: put it in ${NEW_PASSWORD_VARIABLE}`,
    );
  const password = await terminal.askSecret("New password: ");
  if (password === (await terminal.askSecret("Repeat the new password: "))) return password;
  throw new UsageError("The new passwords do not match");
}

async function untilRestarted(connection: Connection, formerNode: string): Promise<void> {
  const { session } = clientOf({ ...connection, token: null });
  const isBack = async () => (await session.status()).node !== formerNode;
  if (await poll(() => isBack().catch(() => false))) return;
  throw new MeshError("UNAVAILABLE", `${connection.urls[0]} has not come back in the new mesh`);
}

/** A node that does not follow in time is listed as waiting. */
async function untilMoved(mesh: Caller, expected: Nodes): Promise<void> {
  await poll(async () => {
    const { nodes } = await mesh.call(getRekeying, {});
    const isPending = ({ name, state }: (typeof nodes)[number]) =>
      state === "moving" || (state === "waiting" && expected.some((each) => each.name === name));
    return !nodes.some(isPending);
  });
}

/** @returns whether the condition came true in time */
async function poll(condition: () => Promise<boolean>): Promise<boolean> {
  for (const endMs = performance.now() + PATIENCE_MS; performance.now() < endMs; await sleep(POLL_MS)) {
    if (await condition()) return true;
  }
  return false;
}
