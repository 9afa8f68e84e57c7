import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { defaultRegion, s3Target, timeoutMsFor } from "./s3-target.ts";

it.each([
  ["s3.eu-central-1.amazonaws.com", "eu-central-1"],
  ["s3-us-west-2.amazonaws.com", "us-west-2"],
  ["s3.dualstack.ap-southeast-2.amazonaws.com", "ap-southeast-2"],
  ["s3-fips.us-gov-west-1.amazonaws.com", "us-gov-west-1"],
  ["s3.cn-north-1.amazonaws.com.cn", "cn-north-1"],
  ["s3.amazonaws.com", "us-east-1"],
  ["account.r2.cloudflarestorage.com", "auto"],
])("signs requests to %s for the region %s", (hostname, region) => {
  expect(defaultRegion(hostname)).toBe(region);
});

it("leaves time for four parts at once on an uplink of 500 kbit/s", () => {
  const part = new Uint8Array(8 * 1024 ** 2);
  const neededMs = (4 * part.length * 8) / 500;
  for (const body of [part, part.buffer, new Blob([part])])
    expect(timeoutMsFor(body)).toBeGreaterThan(neededMs);
  expect(timeoutMsFor(undefined)).toBe(60_000);
});

it.each([
  [400, "AuthorizationHeaderMalformed", "region"],
  [301, "PermanentRedirect", "place"],
])("names the field to correct when Amazon answers %d %s", async (status, code, field) => {
  const server = createServer((_request, response) => {
    response.writeHead(status, { "content-type": "application/xml", connection: "close" });
    response.end(`<?xml version="1.0" encoding="UTF-8"?>\n<Error><Code>${code}</Code></Error>`);
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const place = `http://127.0.0.1:${(server.address() as AddressInfo).port}/pis`;
  const target = await s3Target({ kind: "s3", place, userName: "id", targetPassword: "secret" });
  await expect(target.write("copy", new Uint8Array(1))).rejects.toMatchObject({
    details: { fields: [{ field }] },
  });
});
