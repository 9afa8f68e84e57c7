import { opensWithPassword } from "@pi-controller/backups/contract";
import {
  type CustomCommand,
  type Environment,
  PASSWORD_VARIABLE,
  readArguments,
  readTextFile,
  UsageError,
} from "@pi-controller/cli-kit";
import { createClient } from "@pi-controller/client";
import { MAX_BACKUP_FILE_BYTES } from "@pi-controller/schema";
import { OWN_PEER, statusOfNewNode, urlOf } from "../connection/login.ts";
import { awaitRestore } from "./await-restore.ts";

const NOTHING_REPLACED = `This machine has not replaced any node of the backup, so it drives no outputs.
If it is wired like one of them, give it that node's name and devices: pictl backups replace-node --help
`;

const flags = {
  node: {
    value: "ADDRESS",
    help: "The node that is not set up yet (default: this machine). A new node cannot be verified from another machine, so run this on that Pi",
  },
  user: { value: "NAME", help: "An admin of the mesh; prompted for if omitted" },
  forgotten: { help: "Set a new password for the admin, if the old one is forgotten" },
  replaces: {
    value: "NAME",
    help: "The node in the backup that this Pi is wired like, and takes over from (default: none)",
  },
  stolen: { help: "Somebody else may have an old card: make a new root certificate, and end all tokens" },
  kit: { value: "FILE", help: "File with the emergency kit's key; prompted for if the backup needs it" },
  "code-file": { value: "FILE", help: "File with the node's set-up code; prompted for if omitted" },
} as const;

export const restoreCommand: CustomCommand = {
  summary: "Restore a mesh from a backup, on a node that is not set up yet",
  description:
    "It waits until everything is back, and says what is left.\nScripts pass the password in the environment variable PICTL_PASSWORD.",
  usage: "FILE",
  flags,
  example: "home.age --replaces kitchen",
  run: restore,
};

async function restore(args: readonly string[], { env, terminal }: Environment): Promise<number> {
  const {
    values,
    words: [path],
  } = readArguments(args, flags);
  const {
    node: address,
    "code-file": codeFile,
    forgotten: isForgotten = false,
    kit: kitFile,
    replaces,
  } = values;
  if (path === undefined) throw new UsageError("No backup given. Specify the backup file");
  const backup = await readTextFile(path, MAX_BACKUP_FILE_BYTES);
  const baseUrl = urlOf(address ?? OWN_PEER);
  const client = createClient({ baseUrl });
  const { nodeName, state } = await statusOfNewNode(baseUrl, client, "pictl backups restore");
  if (state !== "unclaimed")
    throw new UsageError(`${nodeName} already belongs to a mesh: restore on a new node`);
  const code =
    codeFile === undefined
      ? await terminal.ask(`Set-up code of ${nodeName}: `)
      : await readTextFile(codeFile);
  const askKey = () =>
    kitFile === undefined ? terminal.askSecret("Emergency kit key: ") : readTextFile(kitFile);
  const key = opensWithPassword(backup) ? undefined : await askKey();
  const userName = values.user ?? (await terminal.ask("Admin user name: "));
  const question = isForgotten ? "New password: " : "Password: ";
  const password = env[PASSWORD_VARIABLE] ?? (await terminal.askSecret(question));
  await client.restore({
    code: code.trim(),
    backup,
    key,
    userName,
    ...(isForgotten ? { newPassword: password } : { password }),
    ...(replaces === undefined ? {} : { replaces }),
    ...(values.stolen === true && { stolen: true }),
  });
  terminal.note("The backup is verified. Restoring the mesh…\n");
  const exitCode = await awaitRestore(baseUrl, { userName, password, kitKey: key }, terminal);
  if (replaces === undefined) terminal.note(NOTHING_REPLACED);
  terminal.note("Log in with: pictl login\n");
  return exitCode;
}
