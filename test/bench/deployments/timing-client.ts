// Reads a `TimingTask` from standard input, and prints `CallTimes`. It runs on a test machine, so it imports only Node's modules.
import { request as httpRequest, type IncomingMessage, type RequestOptions } from "node:http";
import { request as httpsRequest } from "node:https";
import { json, text } from "node:stream/consumers";

export interface TimingTask {
  readonly directUrl: string;
  readonly gatewayUrl: string;
  readonly token: string;
  /** The mesh's root certificate. */
  readonly ca: string;
}

export interface CallTimes {
  readonly directMs: number[];
  readonly gatewayMs: number[];
}

const WARM_UP = 2_000;
const CALLS = 3_000;

async function timeCall(
  url: string,
  options: RequestOptions & { readonly ca?: string } = {},
): Promise<number> {
  const request = url.startsWith("https:") ? httpsRequest : httpRequest;
  const startedMs = performance.now();
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request(url, { ...options, method: "POST" }, resolve)
      .on("error", reject)
      .end("hello");
  });
  const body = await text(response);
  if (response.statusCode !== 200) throw new Error(`${url} responded with ${response.statusCode}: ${body}`);
  return performance.now() - startedMs;
}

const { ca, directUrl, gatewayUrl, token } = (await json(process.stdin)) as TimingTask;
const times: CallTimes = { directMs: [], gatewayMs: [] };
for (let call = 0; call < WARM_UP + CALLS; call++) {
  const directMs = await timeCall(directUrl);
  const gatewayMs = await timeCall(gatewayUrl, { ca, headers: { authorization: `Bearer ${token}` } });
  if (call < WARM_UP) continue;
  times.directMs.push(directMs);
  times.gatewayMs.push(gatewayMs);
}
process.stdout.write(JSON.stringify(times));
