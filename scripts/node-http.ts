// The bundles' alias for `node:http`. An import statement reads every export of a built-in module, and reading this one's
// `WebSocket` loads all of `fetch`.
const http = process.getBuiltinModule("node:http");

export default http;
export const {
  Agent,
  ClientRequest,
  IncomingMessage,
  METHODS,
  OutgoingMessage,
  STATUS_CODES,
  Server,
  ServerResponse,
  createServer,
  get,
  globalAgent,
  maxHeaderSize,
  request,
  validateHeaderName,
  validateHeaderValue,
} = http;
