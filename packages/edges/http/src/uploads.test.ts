import { createHash } from "node:crypto";
import { implementUpload, uploadProcedure } from "@pi-controller/procedures/upload";
import { describe, expect, it, vi } from "vitest";
import * as z from "zod";
import { rawSocket, untilClosed } from "./testing/raw-http.ts";
import { asUser, startApi } from "./testing/start-api.ts";

const MEGABYTE = 1024 * 1024;
const resultSchema = z.object({
  name: z.string(),
  label: z.string().optional(),
  bytes: z.int(),
  sha256: z.string(),
});
const uploadThing = uploadProcedure({
  name: "things.upload",
  summary: "Take a thing",
  input: z.strictObject({ name: z.string().regex(/^[a-z]+$/), label: z.string().max(5).optional() }),
  output: resultSchema,
  right: { verb: "create", resource: "k3s-releases" },
  http: { method: "PUT", path: "/api/v2/things/{name}/file", status: 201 },
  maxBytes: 20 * MEGABYTE,
});

/** An upload that reads the whole body and reports what it received. */
function taking() {
  const began = vi.fn<(name: string) => void>();
  const failed = vi.fn<(error: unknown) => void>();
  const upload = implementUpload(uploadThing, async (said, file) => {
    began(said.name);
    const hash = createHash("sha256");
    let bytes = 0;
    try {
      for await (const chunk of file.content) {
        hash.update(chunk);
        bytes += chunk.byteLength;
      }
    } catch (error) {
      failed(error);
      throw error;
    }
    return { ...said, bytes, sha256: hash.digest("hex") };
  });
  return { began, failed, uploads: [upload] };
}

const head = (headers: readonly string[]) =>
  ["PUT /api/v2/things/jar/file HTTP/1.1", "Host: localhost", ...headers, "", ""].join("\r\n");
const bearer = `Authorization: ${asUser("ada").authorization}`;

describe("an upload", () => {
  it("arrives in full, even if it exceeds the normal body limit", async () => {
    const { uploads } = taking();
    const { url, fetch } = await startApi({ uploads });
    const body = Buffer.alloc(10 * MEGABYTE, "abc");
    const answer = await fetch(`${url}/api/v2/things/jar/file?label=jam`, { method: "PUT", body });
    expect(answer.status).toBe(201);
    const sha256 = createHash("sha256").update(body).digest("hex");
    expect(await answer.json()).toEqual({ name: "jar", label: "jam", bytes: body.byteLength, sha256 });
  });

  it("is rejected before the body is sent if it is unauthorized, misnamed or too large", async () => {
    const { began, uploads } = taking();
    const { url, fetch } = await startApi({ uploads });
    const expecting = ["Expect: 100-continue", "Content-Length: 1000000"];
    for (const [headers, status] of [
      [expecting, 401],
      [[`Authorization: ${asUser("mona").authorization}`, ...expecting], 403],
      [[bearer, "Expect: 100-continue", `Content-Length: ${21 * MEGABYTE}`], 413],
    ] as const) {
      const socket = rawSocket(url);
      socket.write(head(headers));
      // The body was never requested, or a 100 response would come first.
      expect(await untilClosed(socket)).toMatch(new RegExp(`^HTTP/1\\.1 ${status} `));
    }
    const wrong = await fetch(`${url}/api/v2/things/JAR/file`, { method: "PUT", body: "x" });
    expect(wrong.status).toBe(400);
    expect(began).not.toHaveBeenCalled();
  });

  it("supports 100-continue, and may exceed the request timeout", async () => {
    const { uploads } = taking();
    const { url } = await startApi({ uploads, limits: { requestTimeoutMs: 200 } });
    const socket = rawSocket(url);
    let received = "";
    socket.on("data", (data: Buffer) => {
      received += data.toString();
    });
    socket.write(head([bearer, "Expect: 100-continue", "Content-Length: 6"]));
    await vi.waitUntil(() => received.startsWith("HTTP/1.1 100 "));
    socket.write("abc");
    const startedAtMs = performance.now();
    await vi.waitUntil(() => performance.now() - startedAtMs > 1_500);
    socket.write("def");
    await vi.waitUntil(() => received.includes("HTTP/1.1 201 "));
  });

  it("is cancelled when its client disconnects or stalls", async () => {
    const { failed, uploads } = taking();
    const { url } = await startApi({ uploads, limits: { stalledTimeoutMs: 500 } });
    const gone = rawSocket(url);
    gone.write(`${head([bearer, "Content-Length: 6"])}abc`);
    await new Promise((resolve) => void setImmediate(resolve));
    gone.destroy();
    const silent = rawSocket(url);
    silent.write(`${head([bearer, "Content-Length: 6"])}abc`);
    await untilClosed(silent);
    await vi.waitUntil(() => failed.mock.calls.length >= 1);
    for (const [error] of failed.mock.calls) expect(error).toMatchObject({ code: "CANCELLED" });
  });
});
