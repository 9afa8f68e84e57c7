export { type HelperClientOptions, helperClient } from "./helper-client.ts";
export { HelperServer, type LazyActionSet, lazyActionSet } from "./helper-server.ts";
export { HELPER_SOCKET, NO_HELPER } from "./protocol.ts";
