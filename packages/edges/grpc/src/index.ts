export { GrpcEdge } from "./edge.ts";
