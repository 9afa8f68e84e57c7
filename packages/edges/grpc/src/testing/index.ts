export { NodeAgent } from "../generated/pi_controller/v1/node_agent_pb.ts";
export { TestClient } from "./client.ts";
