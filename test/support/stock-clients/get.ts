// Requests each URL with Node's own clients. See clients.ts for the interface.
import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { get } from "node:https";

async function statusOf(url: string, token: string | undefined): Promise<number | undefined> {
  if (token !== undefined) {
    const response = await fetch(url, { headers: { authorization: `Bearer ${token}` } });
    await response.bytes();
    return response.status;
  }
  // fetch has no option for a client certificate.
  const options = { cert: readFileSync("client.pem"), key: readFileSync("client.key") };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    get(url, options, resolve).on("error", reject);
  });
  return response.resume().statusCode;
}

for (const url of process.argv.slice(2)) {
  const outcome = await statusOf(url, process.env.TOKEN).catch((error: unknown) =>
    error instanceof Error ? (error.cause ?? error) : error,
  );
  process.stdout.write(`${String(outcome)}\n`);
}
