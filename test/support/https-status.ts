import { request } from "node:https";

/** Requests a local peer's page over HTTPS, as other machines do. Its port serves both TLS and plain HTTP. */
export async function statusByHttps(url: string): Promise<number | undefined> {
  const { promise, resolve, reject } = Promise.withResolvers<number | undefined>();
  const asking = request(url.replace(/^http:/, "https:"), { rejectUnauthorized: false }, (answer) => {
    answer.resume();
    resolve(answer.statusCode);
  });
  asking.on("error", reject).end();
  return promise;
}
