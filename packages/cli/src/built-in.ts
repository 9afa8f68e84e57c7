import { MeshError } from "@pi-controller/schema";
import { parseWords } from "./command-line.ts";
import { complete } from "./completion/complete.ts";
import { completionScript } from "./completion/scripts.ts";
import { readSettings, settingsFile, writeSettings } from "./connection/contexts.ts";
import { findPages, pageTable } from "./connection/discover.ts";
import { login } from "./connection/login.ts";
import { DOCTOR_HELP, doctorCommand } from "./doctor.ts";
import { exitCodes } from "./exit-codes.ts";
import { LOGS_HELP, logsCommand } from "./logs/logs-command.ts";
import { plainText } from "./output/plain-text.ts";
import { tableText } from "./output/table.ts";
import { restore } from "./restore.ts";
import type { Environment } from "./terminal.ts";
import { UsageError } from "./usage-error.ts";

/** What the program does itself. @param args what follows the name of the command @returns the exit code, if it is not 0 */
type BuiltIn = (args: readonly string[], environment: Environment) => Promise<number | void>;

const TOKEN_DAYS = 90;

const LOGIN_HELP = `Log in to a mesh: with a name and password, for which a token is kept on this computer.

Usage: pictl login [ADDRESS] [--FLAG VALUE ...]

  ADDRESS                    any node, as pi-a.local or https://192.168.1.20:8080; when left out, this machine's own,
                             or one that you choose of those on your network
  --browser                  type no password here, but a code on the page of the node
  --user NAME                asked for when left out
  --fingerprint SHA-256      of the mesh's root certificate, when nobody can be asked to compare it
  --days N                   how long the login lasts; ${TOKEN_DAYS} when left out
  --name NAME                what to call the mesh here; its own name when left out

The environment variable PICTL_PASSWORD holds the password for scripts.
`;

const NOTHING_REPLACED = `This machine has not replaced any node of the backup, so it drives no outputs.
If it is wired like one of them, give it that node's name and reservations: pictl backups replace-node --help
`;

const RESTORE_HELP = `Make a mesh of a backup, on a node that is not set up yet.

Usage: pictl restore FILE [--FLAG VALUE ...]

  --node ADDRESS             this machine's own when left out
  --user NAME                an admin of the mesh; asked for when left out
  --forgotten                the admin's password is forgotten: the one that you enter is a new one
  --replaces NAME            the node of the backup whose name, labels and reservations this one gets; default: none
  --kit FILE                 with the key of the emergency kit; asked for when left out
  --code-file FILE           with the set-up code of the node; asked for when left out

The environment variable PICTL_PASSWORD holds the password for scripts.
`;

const HELP: Readonly<Record<string, string>> = {
  discover:
    "List the nodes on your network, of all meshes, and those that are not set up yet.\n\nUsage: pictl discover\n",
  doctor: DOCTOR_HELP,
  login: LOGIN_HELP,
  logs: LOGS_HELP,
  restore: RESTORE_HELP,
  logout:
    "Forget the login to a mesh, the current one when NAME is left out.\n\nUsage: pictl logout [NAME]\n",
  contexts:
    "List the meshes that you are logged in to, or choose the one that commands are for.\n\nUsage: pictl contexts [NAME]\n",
  completion: "Print the completion for a shell.\n\nUsage: pictl completion bash|zsh|fish\n",
};

const builtIns: Readonly<Record<string, BuiltIn>> = {
  async login(args, environment) {
    const { positionals, values } = parsed(args, ["user", "fingerprint", "days", "name"], ["browser"]);
    const days = Number(values["days"] ?? TOKEN_DAYS);
    if (!Number.isInteger(days) || days < 1) throw new UsageError("--days must be a whole number from 1 on");
    const text = (name: string) => values[name] as string | undefined;
    const name = await login(
      {
        address: positionals[0],
        byBrowser: values["browser"] === true,
        userName: text("user"),
        fingerprint: text("fingerprint"),
        name: text("name"),
        tokenDays: days,
      },
      environment,
    );
    environment.terminal.note(`Logged in to ${name}\n`);
  },
  async discover(args, { terminal }) {
    const [tooMany] = parsed(args).positionals;
    if (tooMany !== undefined) throw new UsageError(`“${tooMany}” is one argument too many`);
    const { pages, problems } = await findPages();
    for (const problem of problems) terminal.note(`${plainText(problem)}\n`);
    if (pages.length === 0) throw new MeshError("UNAVAILABLE", "No node answers on this network");
    terminal.print(await pageTable(pages, terminal.columns));
  },
  async restore(args, environment) {
    const { positionals, values } = parsed(
      args,
      ["node", "user", "replaces", "kit", "code-file"],
      ["forgotten"],
    );
    const text = (name: string) => values[name] as string | undefined;
    await restore(
      {
        backup: positionals[0],
        address: text("node"),
        userName: text("user"),
        kitFile: text("kit"),
        codeFile: text("code-file"),
        replaces: text("replaces"),
        isForgotten: values["forgotten"] === true,
      },
      environment,
    );
    environment.terminal.note("The mesh is restored. Log in with: pictl login\n");
    if (text("replaces") === undefined) environment.terminal.note(NOTHING_REPLACED);
  },
  async logout(args, { env, terminal }) {
    const file = settingsFile(env);
    const { contexts, current } = await readSettings(file);
    const name = parsed(args).positionals[0] ?? current;
    if (name === null || contexts[name] === undefined) throw new UsageError("You are not logged in there");
    const { [name]: _forgotten, ...others } = contexts;
    await writeSettings(file, { current: name === current ? null : current, contexts: others });
    terminal.note(
      `Forgot the login to ${name}. Its token would stay valid until it expires: revoke it on the web page under Security.\n`,
    );
  },
  async contexts(args, { env, terminal }) {
    const file = settingsFile(env);
    const settings = await readSettings(file);
    const [wanted] = parsed(args).positionals;
    if (wanted === undefined) {
      const rows = Object.entries(settings.contexts);
      const columns = [
        {
          title: "Name",
          of: ([name]: (typeof rows)[number]) => (name === settings.current ? `${name} *` : name),
        },
        { title: "User", of: ([, { userName }]: (typeof rows)[number]) => userName },
        {
          title: "Until",
          of: ([, { tokenExpiresAt }]: (typeof rows)[number]) => tokenExpiresAt.slice(0, 10),
        },
        { title: "Address", of: ([, { urls }]: (typeof rows)[number]) => urls[0] },
      ];
      return terminal.print(await tableText(rows, columns, terminal.columns));
    }
    if (settings.contexts[wanted] === undefined) throw new UsageError(`You are not logged in to ${wanted}`);
    await writeSettings(file, { ...settings, current: wanted });
  },
  doctor: doctorCommand,
  logs: logsCommand,
  async completion(args, { terminal }) {
    terminal.print(completionScript(parsed(args).positionals[0]));
  },
  /** Asked by the scripts of `completion`: the words so far, the one that is being typed last. */
  async __complete(args, environment) {
    const candidates = await complete(args, environment);
    environment.terminal.print(candidates.map((candidate) => `${candidate}\n`).join(""));
  },
};

/** @returns undefined when the command is not one of the program itself */
export function builtIn(
  name: string | undefined,
): ((argv: readonly string[], environment: Environment) => Promise<number>) | undefined {
  const command = name !== undefined && Object.hasOwn(builtIns, name) ? builtIns[name] : undefined;
  if (command === undefined) return undefined;
  return async (argv, environment) => {
    const args = argv.filter((_text, index) => index !== argv.indexOf(name ?? ""));
    const help = HELP[name ?? ""];
    if (help !== undefined && args.some((text) => text === "--help" || text === "-h")) {
      environment.terminal.print(help);
      return exitCodes.done;
    }
    return (await command(args, environment)) ?? exitCodes.done;
  };
}

interface ParsedWords {
  readonly positionals: readonly string[];
  readonly values: Readonly<Record<string, unknown>>;
}

function parsed(
  args: readonly string[],
  texts: readonly string[] = [],
  switches: readonly string[] = [],
): ParsedWords {
  const options = Object.fromEntries([
    ...texts.map((name) => [name, { type: "string" as const }] as const),
    ...switches.map((name) => [name, { type: "boolean" as const }] as const),
  ]);
  const typed = parseWords(args, options);
  const [, tooMany] = typed.positionals;
  if (tooMany !== undefined) throw new UsageError(`“${tooMany}” is one argument too many`);
  return typed;
}
