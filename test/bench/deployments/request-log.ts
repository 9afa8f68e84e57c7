// Preloaded into a peer: appends the method and path of each HTTP request that it makes to the file that REQUEST_LOG names.
import { subscribe } from "node:diagnostics_channel";
import { appendFileSync } from "node:fs";
import type { ClientRequest } from "node:http";

const file = process.env["REQUEST_LOG"] ?? "";
// The programs that the peer starts are not measured.
delete process.env["NODE_OPTIONS"];

subscribe("http.client.request.created", (message) => {
  const { method, path } = (message as { readonly request: ClientRequest }).request;
  appendFileSync(file, `${method} ${path}\n`);
});
