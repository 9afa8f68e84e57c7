import { expect, it } from "vitest";
import { entriesOf, listQueryOf, objectResponse } from "./object-formats.ts";

const JSON_TYPE = "application/json";
const entries = new Map([["a", Buffer.from([0, 255])]]);
const found = { classId: "p.C", partition: 1, id: "x", entries };

function read(body: Uint8Array | string, type?: string): Map<string, Buffer> {
  const bytes = typeof body === "string" ? Buffer.from(body, "latin1") : body;
  const decoded = entriesOf({ body: bytes, headers: type === undefined ? {} : { "content-type": type } });
  return new Map(Array.from(decoded, ([key, value]) => [key, Buffer.from(value)]));
}

it("writes and reads the oaas-rs protobuf format by default", () => {
  const { body, headers } = objectResponse(found);
  expect(headers["content-type"]).toBe("application/x-protobuf");
  expect(Buffer.from(body).toString("latin1")).toBe(
    "\x0a\x0a\x0a\x03p.C\x10\x01\x22\x01x\x22\x09\x0a\x01a\x12\x04\x0a\x02\x00\xff",
  );
  expect(read(body)).toEqual(entries);
});

it.each(["__proto__", "\uFEFFa", "7"])("keeps the key %j in protobuf", (key) => {
  const odd = new Map([[key, Buffer.from("v")]]);
  expect(read(objectResponse({ ...found, entries: odd }).body)).toEqual(odd);
});

it("rejects protobuf with more than 16,384 entries", () => {
  const entry = "\x22\x05\x0a\x01a\x12\x00";
  expect(read(entry.repeat(16_384)).size).toBe(1);
  expect(() => read(entry.repeat(16_385))).toThrow("not valid protobuf");
});

it("writes and reads the oaas-rs JSON format", () => {
  const { body } = objectResponse(found, `${JSON_TYPE}, */*`);
  expect(JSON.parse(Buffer.from(body).toString())).toEqual({
    metadata: { cls_id: "p.C", partition_id: 1, object_id: "x" },
    event: null,
    entries: { a: { data: "AP8=", type: 0 } },
  });
  expect(read(body, "Application/JSON; charset=utf-8")).toEqual(entries);
});

it.each([
  ["not valid JSON", "{", JSON_TYPE],
  ["entries", '{"item":"tea"}', JSON_TYPE],
  ["must be base64", '{"entries":{"a":{"data":"tea!"}}}', JSON_TYPE],
  ["CRDT maps are not supported", '{"entries":{"a":{"data":"","type":1}}}', JSON_TYPE],
  ["triggers are not supported", '{"entries":{},"event":{"data_trigger":{"a":{}}}}', JSON_TYPE],
  ["__proto__", '{"entries":{"__proto__":{"data":""}}}', JSON_TYPE],
  ["not application/x-www-form-urlencoded", "a=b", "application/x-www-form-urlencoded"],
  ["For JSON, send Content-Type", '{"entries":{}}', undefined],
  ["not valid protobuf", "\x22\x09\x0a", undefined],
  ["not valid protobuf", "\x22\x03\x0a\x01\xff", undefined],
  ["triggers are not supported", "\x1a\x02\x0a\x00", undefined],
  ["CRDT maps are not supported", "\x22\x07\x0a\x01a\x12\x02\x10\x01", undefined],
])("rejects an invalid object with: %s", (message, body, type) => {
  expect(() => read(body, type)).toThrow(message);
});

it("parses the query of a list request", () => {
  expect(listQueryOf(1, "")).toEqual({ partition: 1, prefix: "", limit: 100 });
  expect(listQueryOf(0, "prefix=Order%3A&limit=5&cursor=c")).toMatchObject({
    prefix: "order:",
    limit: 5,
    cursor: "c",
  });
  for (const limit of ["", "0", "many", "1.5", "1001"])
    expect(() => listQueryOf(0, `limit=${limit}`)).toThrow("limit");
});
