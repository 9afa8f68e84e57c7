import { logOutToken } from "@pi-controller/access/contract";
import {
  type Column,
  type CommandEnvironment,
  type CustomCommand,
  NotLoggedInError,
  plainText,
  readArguments,
  readDuration,
  tableText,
  UsageError,
} from "@pi-controller/cli-kit";
import { MeshError } from "@pi-controller/schema";
import { type Context, readSettings, settingsFile, writeSettings } from "../connection/contexts.ts";
import { findPages, pageTable } from "../connection/discover.ts";
import { login } from "../connection/login.ts";

export const TOKEN_DAYS = 90;

const loginFlags = {
  browser: { help: "Enter a code on the node's web page instead of a password here" },
  user: { value: "NAME", help: "Your user name; prompted for if omitted" },
  code: { value: "CODE", help: "A code of your second factor; prompted for if it is needed" },
  fingerprint: { value: "SHA-256", help: "Expected fingerprint of the mesh's root certificate, for scripts" },
  days: { value: "N", help: `How long the login lasts (default ${TOKEN_DAYS})` },
  name: { value: "NAME", help: "What to call the mesh on this computer (default: its own name)" },
} as const;

export const loginCommand: CustomCommand = {
  summary: "Log in to a mesh",
  description: `ADDRESS is any node, such as pi-a.local or https://192.168.1.20:8080. Without it, pictl uses this machine's node, or lets
you choose one on your network. Scripts pass the password in the environment variable PICTL_PASSWORD.`,
  usage: "[ADDRESS]",
  flags: loginFlags,
  example: "pi-a.local --user admin",
  async run(args, environment) {
    const { values, words } = readArguments(args, loginFlags);
    const tokenDays = readDuration(values.days ?? String(TOKEN_DAYS), {
      flag: "days",
      unit: "days",
      unitMs: 86_400_000,
    });
    if (!Number.isInteger(tokenDays) || tokenDays < 1)
      throw new UsageError("--days must be a whole number of at least 1");
    const { browser: byBrowser = false, code, fingerprint, name, user: userName } = values;
    const context = await login(
      { address: words[0], byBrowser, userName, code, fingerprint, name, tokenDays },
      environment,
    );
    environment.terminal.note(`Logged in to ${context}\n`);
  },
};

export const logoutCommand: CustomCommand = {
  summary: "Log out of a mesh on this computer",
  description: "Ends the login's API token. The jobs and rules that you have set up with it keep running.",
  usage: "[NAME]",
  flags: {},
  example: "home",
  complete: (values) => values.contexts(),
  async run(args, { env, terminal, withMesh }) {
    const file = settingsFile(env);
    const before = await readSettings(file);
    const name = readArguments(args, {}).words[0] ?? before.current;
    if (name === null || before.contexts[name] === undefined)
      throw new NotLoggedInError("You are not logged in to that mesh");
    const warning = await endToken(withMesh, name);
    // Read again, because another pictl may have logged in while this one waited for the mesh.
    const { contexts, current } = await readSettings(file);
    const { [name]: _forgotten, ...others } = contexts;
    await writeSettings(file, { current: name === current ? null : current, contexts: others });
    terminal.note(`Logged out of ${name}\n${warning}`);
  },
};

/** A mesh that is gone must not keep the token on this computer. @returns a warning, or an empty text */
async function endToken(withMesh: CommandEnvironment["withMesh"], context: string): Promise<string> {
  try {
    await withMesh(context, (mesh) => mesh.call(logOutToken, {}));
    return "";
  } catch (error) {
    if (!(error instanceof MeshError)) throw error;
    if (error.code === "UNAUTHENTICATED") return "";
    const [reason = ""] = error.message.split("\n");
    return `Could not end the API token: ${plainText(reason)}\nIt stays valid until it expires, or you revoke it on the web page under Security.\n`;
  }
}

export const contextsCommand: CustomCommand = {
  summary: "List the meshes that you are logged in to, or switch to one",
  usage: "[NAME]",
  flags: {},
  example: "home",
  complete: (values) => values.contexts(),
  async run(args, { env, terminal }) {
    const file = settingsFile(env);
    const settings = await readSettings(file);
    const [wanted] = readArguments(args, {}).words;
    if (wanted === undefined) {
      const columns: readonly Column<readonly [string, Context]>[] = [
        { title: "Name", of: ([name]) => (name === settings.current ? `${name} *` : name) },
        { title: "User", of: ([, { userName }]) => userName },
        { title: "Until", of: ([, { tokenExpiresAt }]) => tokenExpiresAt.slice(0, 10) },
        { title: "Address", of: ([, { urls }]) => urls[0] },
      ];
      return terminal.print(await tableText(Object.entries(settings.contexts), columns, terminal.columns));
    }
    if (settings.contexts[wanted] === undefined)
      throw new NotLoggedInError(`You are not logged in to ${wanted}`);
    await writeSettings(file, { ...settings, current: wanted });
  },
};

export const discoverCommand: CustomCommand = {
  summary: "List the nodes on your network, including those that are not set up yet",
  flags: {},
  example: "",
  async run(args, { terminal }) {
    readArguments(args, {}, 0);
    const { pages, problems } = await findPages();
    for (const problem of problems) terminal.note(`${plainText(problem)}\n`);
    if (pages.length === 0) throw new MeshError("UNAVAILABLE", "No nodes found on this network");
    terminal.print(await pageTable(pages, terminal.columns));
  },
};
