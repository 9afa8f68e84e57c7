import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { connect } from "node:http2";
import { buffer } from "node:stream/consumers";
import { gunzipSync } from "node:zlib";
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import {
  batchSchema,
  implement,
  type ProcedureDefinition,
  pollSchema,
  procedure,
} from "@pi-controller/procedures";
import { expect, it, onTestFinished } from "vitest";
import * as z from "zod";
import { ProcedureService } from "./generated/pi_controller/v1/procedures_pb.ts";
import { startEdge } from "./testing/start-edge.ts";

const { call, watch } = ProcedureService.method;
const LARGE = "a line of a log\n".repeat(10_000);

const read = procedure({
  name: "things.read",
  summary: "Read a thing",
  input: z.strictObject({}),
  output: z.string(),
  right: { verb: "get", resource: "jobs" },
  http: { method: "GET", path: "/api/v2/things" },
});

/** Calls a procedure that returns `text` over plain HTTP/2, to see the response as it is sent. */
async function fetchFrame(
  text: string,
  accepted: string | undefined,
  traits: Partial<Pick<ProcedureDefinition, "idempotency" | "isSecret">> = {},
) {
  const { port } = await startEdge([implement({ ...read, ...traits }, () => text)]);
  const session = connect(`https://127.0.0.1:${port}`, { rejectUnauthorized: false });
  onTestFinished(() => session.destroy());
  const stream = session.request({
    ":method": "POST",
    ":path": `/${ProcedureService.typeName}/${call.name}`,
    "content-type": "application/grpc",
    authorization: "Bearer token-ada",
    ...(accepted !== undefined && { "grpc-accept-encoding": accepted }),
  });
  const request = toBinary(call.input, create(call.input, { procedure: read.name }));
  stream.end(Buffer.concat([Buffer.of(0, 0, 0, 0, request.length), request]));
  const [[headers], frame] = await Promise.all([once(stream, "response"), buffer(stream)]);
  const isCompressed = frame[0] === 1;
  const message = isCompressed ? gunzipSync(frame.subarray(5)) : frame.subarray(5);
  expect(frame.readUInt32BE(1)).toBe(frame.length - 5);
  expect(fromBinary(call.output, message).output?.kind.value).toBe(text);
  return { isCompressed, bytes: frame.length, encoding: headers["grpc-encoding"] as unknown };
}

it.each(["gzip", "identity, deflate, gzip"])(
  "compresses a large response for a client that accepts %s",
  async (accepted) => {
    const { bytes, ...response } = await fetchFrame(LARGE, accepted);
    expect(response).toEqual({ isCompressed: true, encoding: "gzip" });
    expect(bytes).toBeLessThan(LARGE.length / 20);
  },
);

it.each([undefined, "identity,deflate", "x-gzip2"])(
  "does not compress for a client that accepts %s",
  async (accepted) => {
    expect(await fetchFrame(LARGE, accepted)).toMatchObject({ isCompressed: false, encoding: "identity" });
  },
);

it("does not compress a small response", async () => {
  expect(await fetchFrame("a".repeat(1_000), "gzip")).toMatchObject({ isCompressed: false });
});

it.each([{ isSecret: true }, { idempotency: "none" }] as const)(
  "does not compress the response of a procedure with %o",
  async (traits) => {
    expect(await fetchFrame(LARGE, "gzip", traits)).toMatchObject({ isCompressed: false });
  },
);

it("keeps the order of a stream's large and small messages", async () => {
  const follow = procedure({
    name: "things.watch",
    summary: "Watch things",
    right: read.right,
    input: pollSchema,
    output: batchSchema(z.string()),
    yields: true,
    http: { method: "GET", path: "/api/v2/things/changes" },
  });
  const texts = [randomBytes(200_000).toString("hex"), "small", LARGE, "last"];
  const edge = await startEdge([
    implement(follow, ({ cursor = "0" }) => {
      const index = Number(cursor);
      return { cursor: String(index + 1), changes: texts.slice(index, index + 1), coalesced: 0 };
    }),
  ]);
  const stream = edge.connect("ada").stream(watch, { procedure: follow.name });
  await stream.next();
  for (const value of texts)
    expect((await stream.next())?.kind.value).toMatchObject({ items: [{ kind: { value } }] });
});
