import { resolve } from "node:path";
import { type CustomCommand, contextFlag, readArguments } from "@pi-controller/cli-kit";
import { settingsFile } from "../connection/contexts.ts";
import { liveConnectionOf } from "../connection/known-nodes.ts";

const flags = {
  "allow-changes": { help: "Let the agent make any change that your role allows, each after a confirmation" },
  "print-config": { help: "Print the JSON that makes a desktop client start this command, and exit" },
  context: contextFlag,
} as const;

export const mcpCommand: CustomCommand = {
  summary: "Serve the Model Context Protocol to an AI agent, over stdio",
  description:
    "An MCP client starts this command. It uses your login, and is read-only without --allow-changes.",
  flags,
  example: "--allow-changes",
  async run(args, { env, terminal }) {
    const { values } = readArguments(args, flags, 0);
    if (values["print-config"] === true) {
      const passedOn = args.filter((arg) => arg !== "--print-config");
      return terminal.print(`${JSON.stringify(clientConfig(passedOn, env), null, 2)}\n`);
    }
    const connection = await liveConnectionOf(env, values.context, { keepAlive: true });
    const { relayMcp } = await import("../connection/mcp-relay.ts");
    await relayMcp(connection, {
      input: process.stdin,
      terminal,
      isReadOnly: values["allow-changes"] !== true,
    });
  },
};

/** Desktop programs lack the shell's environment, so it names Node, pictl and the login's file by their full paths. */
function clientConfig(args: readonly string[], env: NodeJS.ProcessEnv): object {
  const server = {
    command: process.execPath,
    args: [...process.execArgv, ...process.argv.slice(1, 2), "mcp", ...args],
    env: { PICTL_CONFIG: resolve(settingsFile(env)) },
  };
  return { mcpServers: { "pi-controller": server } };
}
