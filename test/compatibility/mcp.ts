import { bearer, type MeshAccess } from "../../scripts/mesh-setup.ts";
import { bare, type Schema } from "./api-shape.ts";

/** The schema of each MCP tool's arguments, by the tool's name. */
export type McpTools = Readonly<Record<string, Schema>>;

interface ToolList {
  readonly result: {
    readonly tools: readonly { readonly name: string; readonly inputSchema: Record<string, unknown> }[];
  };
}

/** Lists the tools that a peer offers to an admin. */
export async function listMcpTools(peerUrl: string, access: MeshAccess): Promise<McpTools> {
  const answer = await fetch(`${peerUrl}/mcp`, {
    method: "POST",
    headers: {
      ...bearer(access),
      accept: "application/json, text/event-stream",
      "content-type": "application/json",
      "mcp-protocol-version": "2025-11-25",
    },
    body: JSON.stringify({ jsonrpc: "2.0", id: 1, method: "tools/list" }),
  });
  const text = await answer.text();
  if (!answer.ok) throw new Error(`The peer did not list its MCP tools: ${text}`);
  // The answer is either JSON or a stream with one event.
  const { result } = JSON.parse(/^data: (.+)$/m.exec(text)?.[1] ?? text) as ToolList;
  return Object.fromEntries(result.tools.map(({ name, inputSchema }) => [name, bare(inputSchema)]));
}
