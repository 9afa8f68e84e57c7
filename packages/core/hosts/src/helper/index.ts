export { type HelperClientOptions, helperClient } from "./helper-client.ts";
export { HelperServer } from "./helper-server.ts";
export { HELPER_SOCKET, NO_HELPER } from "./protocol.ts";
