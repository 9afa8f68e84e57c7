// Answers every HTTPS request and gRPC call with success. Usage: serve.ts KEY_FILE CHAIN_FILE...
// Serves each chain on a port of its own, and prints the ports as JSON.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createSecureServer } from "node:http2";
import type { AddressInfo } from "node:net";

/** Not compressed, and of length 0. */
const EMPTY_MESSAGE = Buffer.alloc(5);

const [key, ...chains] = process.argv.slice(2).map((file) => readFileSync(file));
const ports = chains.map(async (cert) => {
  const server = createSecureServer({ key, cert, allowHTTP1: true }, ({ method }, response) => {
    if (method === "POST") {
      response.setHeader("content-type", "application/grpc");
      response.addTrailers({ "grpc-status": "0" });
    }
    response.end(EMPTY_MESSAGE);
  });
  await once(server.listen(0), "listening");
  return (server.address() as AddressInfo).port;
});
process.stdout.write(`${JSON.stringify(await Promise.all(ports))}\n`);
