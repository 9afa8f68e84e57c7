import { setTimeout as delay } from "node:timers/promises";
import { confirmPrintedKit, createPendingKit } from "@pi-controller/backups/cli";
import {
  type CommandEnvironment,
  type CustomCommand,
  PASSWORD_VARIABLE,
  readArguments,
  readTextFile,
  UsageError,
} from "@pi-controller/cli-kit";
import { type Client, createClient } from "@pi-controller/client";
import { MeshError, toMeshName, userNamesOf } from "@pi-controller/schema";
import { login, OWN_PEER, statusOfNewNode, urlOf } from "../connection/login.ts";
import { TOKEN_DAYS } from "./logins.ts";
import { askNewPassword } from "./new-password.ts";

const START_WITHIN_MS = 180_000;
const POLL_MS = 500;

const flags = {
  node: {
    value: "ADDRESS",
    help: "This machine's node, if it has another port, such as http://127.0.0.1:8081",
  },
  user: { value: "NAME", help: "The first admin's user name (default: admin)" },
  "code-file": { value: "FILE", help: "File with the node's set-up code; prompted for if omitted" },
} as const;

export const setupCommand: CustomCommand = {
  summary: "Create a mesh on this Pi, log in, and print the emergency kit",
  description:
    "NAME is the mesh's name (default: Home). Scripts pass the password in the environment variable PICTL_PASSWORD.",
  usage: "[NAME]",
  flags,
  example: "Home > kit.txt",
  run: setUp,
};

async function setUp(args: readonly string[], environment: CommandEnvironment): Promise<void> {
  const { env, terminal, withMesh } = environment;
  terminal.keepOutputPrivate?.();
  const {
    values,
    words: [name = "Home"],
  } = readArguments(args, flags);
  const { "code-file": codeFile, node: address = OWN_PEER, user = "admin" } = values;
  const { name: userName, displayName: userDisplayName } = userNamesOf(user);
  const anonymous = createClient({ baseUrl: urlOf(address) });
  const { nodeName, state } = await statusOfNewNode(urlOf(address), anonymous, "pictl setup");
  if (state !== "unclaimed") throw new UsageError(`${nodeName} already belongs to a mesh: run pictl login`);
  const code =
    codeFile === undefined
      ? await terminal.ask(`Set-up code of ${nodeName}: `)
      : await readTextFile(codeFile);
  const password = await askNewPassword(environment);
  const request = {
    code: code.trim(),
    meshName: toMeshName(name),
    meshDisplayName: name,
    userName,
    userDisplayName,
    password,
  };
  await anonymous.setup(request, { timeoutMs: START_WITHIN_MS });
  await untilMember(anonymous);
  const context = await login(
    { address, userName, byBrowser: false, fingerprint: undefined, name: undefined, tokenDays: TOKEN_DAYS },
    { env: { ...env, [PASSWORD_VARIABLE]: password }, terminal },
  );
  terminal.note(`Created the mesh, and logged in to ${context}\n`);
  await withMesh(context, async (mesh) => {
    const text = await createPendingKit(mesh, { password });
    terminal.print(text);
    await confirmPrintedKit(mesh, { password, text }, environment);
  });
}

async function untilMember({ session }: Client): Promise<void> {
  for (const endMs = performance.now() + START_WITHIN_MS; performance.now() < endMs; await delay(POLL_MS)) {
    // The node does not answer while it restarts.
    if ((await session.status().catch(() => undefined))?.state === "member") return;
  }
  throw new MeshError(
    "DEADLINE_EXCEEDED",
    "The mesh was created, but its node has not started yet. When it has, run pictl login, and pictl backups create-kit",
  );
}
