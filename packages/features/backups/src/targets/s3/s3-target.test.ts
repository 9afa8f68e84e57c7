// What goes over the wire, and answers that the servers in test/integration/s3-target.test.ts do not give.
import { once } from "node:events";
import { Agent, createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it, onTestFinished, vi } from "vitest";
import { parseS3Address } from "./s3-address.ts";
import { connectionError } from "./s3-errors.ts";
import { s3Target } from "./s3-target.ts";
import { sdkClient } from "./sdk-client.ts";

const CONTENT = Buffer.from("content");

/** Opens a target on a server that gives these answers. */
async function open(
  answer: (request: IncomingMessage, response: ServerResponse) => unknown,
  region?: string,
) {
  const requests: IncomingMessage[] = [];
  const kept: string[] = [];
  const server = createServer((request, response) => {
    requests.push(request);
    request.resume().on("end", () => answer(request, response));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const settings = { kind: "s3", place: `${origin}/pis`, userName: "id", targetPassword: "key" } as const;
  const target = await s3Target({ ...settings, ...(region && { region }) }, (reason) => kept.push(reason));
  onTestFinished(() => {
    target.close();
    server.close().closeAllConnections();
  });
  return { kept, origin, requests, target };
}

const accept = (_: IncomingMessage, response: ServerResponse) => response.end();

it("an S3 upload's signature covers Content-Type, as Ceph demands", async () => {
  const { requests, target } = await open(accept);
  await target.write("file", CONTENT);
  expect(requests[0]?.headers.authorization).toMatch(/SignedHeaders=\S*content-md5;content-type;/);
});

it("S3 requests have no headers or parameters that only Amazon understands", async () => {
  const { requests, target } = await open(accept);
  await target.write("file", CONTENT);
  await target.read("file");
  expect(requests.map(({ url }) => url)).toEqual(["/pis/file", "/pis/file"]);
  expect(requests.flatMap(({ headers }) => Object.keys(headers)).join()).not.toMatch(
    /checksum|trailer|encoding|expect/,
  );
});

it("an S3 region need not be a valid host name", async () => {
  const { requests, target } = await open(accept, "my_home.lan");
  await target.remove("file");
  expect(requests[0]?.headers.authorization).toMatch(/Credential=id\/\d+\/my_home\.lan\/s3\//);
});

it("an S3 target ignores the AWS SDK's environment variables", async () => {
  const { origin, target } = await open(accept);
  // Even if this test fails, the SDK must find neither a real metadata service nor the user's files.
  for (const name of ["AWS_CONFIG_FILE", "AWS_SHARED_CREDENTIALS_FILE"]) vi.stubEnv(name, "/dev/null");
  vi.stubEnv("AWS_EC2_METADATA_SERVICE_ENDPOINT", origin);
  const [original, read] = [process.env, new Set<string>()];
  process.env = new Proxy(original, { get: (env, name: string) => read.add(name) && env[name] });
  onTestFinished(() => {
    process.env = original;
    vi.unstubAllEnvs();
  });
  await target.write("file", CONTENT);
  await target.read("file");
  await target.remove("file");
  expect([...read].filter((name) => /^AWS_(?!.*WARNING)/.test(name))).toEqual([]);
});

it.each([
  "",
  "<ListBucketResult><Contents><Key>data/a</Key></Contents>",
  "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>",
])("an S3 target refuses the incomplete file list %j", async (body) => {
  const { target } = await open((_, response) => response.end(body));
  await expect(target.list("data")).rejects.toThrow("incomplete list");
});

it("malformed XML from an S3 server is reported as an invalid response", async () => {
  const { target } = await open((_, response) => response.end("<ListBucketResult><a></ListBucketResult>"));
  await expect(target.list("data")).rejects.toThrow(/: its response is not valid S3$/);
});

it("an S3 download that breaks off is retried", async () => {
  const { requests, target } = await open((_, response) => {
    response.setHeader("content-length", CONTENT.length);
    if (requests.length > 1) response.end(CONTENT);
    else response.write("con", () => response.destroy());
  });
  expect(await target.read("file")).toEqual(CONTENT);
});

it("an S3 timeout error says how long the server was silent", async () => {
  const address = parseS3Address(`${(await open(() => {})).origin}/pis`);
  const credentials = { accessKeyId: "id", secretAccessKey: "key" };
  const s3 = sdkClient({ address, agent: new Agent(), credentials, idleMs: 50, region: "auto" });
  const error = await s3.getObject({ Bucket: "pis", Key: "file" }).catch((thrown: unknown) => thrown);
  expect(connectionError(error, address, 50).message).toMatch(/: it did not respond for 0.05 seconds$/);
});

it("closing an S3 target cancels its running request", async () => {
  const { target } = await open(() => target.close());
  await expect(target.read("file")).rejects.toThrow("the connection was closed");
});

it("removing a file from a versioned bucket deletes all its versions before its delete marker", async () => {
  const entry = (kind: string, key: string, id: string) =>
    `<${kind}><Key>${key}</Key><VersionId>${id}</VersionId></${kind}>`;
  const more = "<IsTruncated>true</IsTruncated><NextKeyMarker>file</NextKeyMarker>";
  const { kept, requests, target } = await open(({ method, url = "" }, response) => {
    if (method === "DELETE") return response.setHeader("x-amz-delete-marker", "true").end();
    const page = url.includes("key-marker")
      ? entry("Version", "file", "1") + entry("Version", "file-2", "other")
      : more + entry("DeleteMarker", "file", "3") + entry("Version", "file", "2");
    return response.end(`<ListVersionsResult>${page}</ListVersionsResult>`);
  });
  await target.remove("file");
  expect(requests.flatMap(({ url = "" }) => /versionId=(\w+)/.exec(url)?.[1] ?? [])).toEqual(["2", "1", "3"]);
  expect(kept).toEqual([]);
});

it("removing a file fails if the server is too busy to list its versions", async () => {
  const { kept, target } = await open(({ method }, response) =>
    method === "DELETE"
      ? response.setHeader("x-amz-delete-marker", "true").end()
      : response.writeHead(503).end("<Error><Code>SlowDown</Code></Error>"),
  );
  await expect(target.remove("file")).rejects.toThrow("SlowDown");
  expect(kept).toEqual([]);
});

it("an S3 target reports a missing permission to list file versions", async () => {
  const { kept, target } = await open(({ method }, response) =>
    method === "DELETE"
      ? response.setHeader("x-amz-delete-marker", "true").end()
      : response.writeHead(403).end("<Error><Code>AccessDenied</Code></Error>"),
  );
  await target.remove("file");
  expect(kept).toEqual([
    expect.stringContaining("not allowed to list the versions of files in the bucket pis"),
  ]);
});
