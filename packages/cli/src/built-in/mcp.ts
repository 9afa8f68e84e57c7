import { type CustomCommand, contextFlag, readArguments } from "@pi-controller/cli-kit";
import { liveConnectionOf } from "../connection/known-nodes.ts";

const flags = {
  "allow-changes": { help: "Let the agent make any change that your role allows, each after a confirmation" },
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
    const connection = await liveConnectionOf(env, values.context);
    const { relayMcp } = await import("../connection/mcp-relay.ts");
    await relayMcp(connection, {
      input: process.stdin,
      terminal,
      isReadOnly: values["allow-changes"] !== true,
    });
  },
};
