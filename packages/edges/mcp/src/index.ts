export { McpEdge, type McpEdgeComponents } from "./edge.ts";
