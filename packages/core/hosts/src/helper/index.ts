export { type HelperClientOptions, helperClient } from "./helper-client.ts";
export { HELPER_SOCKET, NO_HELPER } from "./protocol.ts";
