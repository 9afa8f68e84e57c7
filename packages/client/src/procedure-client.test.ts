import { procedure } from "@pi-controller/procedures/contract";
import { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import * as z from "zod";
import type { HttpConnection, HttpRequest } from "./http.ts";
import { procedureCalls } from "./procedure-client.ts";

const listThings = procedure({
  name: "things.list",
  summary: "List things",
  input: z.strictObject({ kinds: z.string().optional() }),
  output: z.null(),
  right: { verb: "list", resource: "things" },
  http: { method: "GET", path: "/things", optIn: { kinds: "all" } },
});

it("asks again without the opt-in if the peer is too old to know it", async () => {
  const queries: HttpRequest["query"][] = [];
  async function send({ query }: HttpRequest) {
    queries.push(query);
    if (query?.["kinds"] !== undefined) throw new MeshError("INVALID_ARGUMENT", "Unknown field kinds");
    return { status: 200, body: null };
  }
  await procedureCalls({ send } as unknown as HttpConnection).call(listThings, {});
  expect(queries).toEqual([{ kinds: "all" }, {}]);
});
