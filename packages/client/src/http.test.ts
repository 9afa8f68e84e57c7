import { expect, it } from "vitest";
import { createClient } from "./create-client.ts";

const invoke = (response: Response) =>
  createClient({ baseUrl: "http://127.0.0.1", fetch: async () => response }).calls.invoke({
    class: "shop",
    function: "web",
  });

it("returns a function's error response, but throws for a gateway error", async () => {
  const own = await invoke(new Response("[1]", { status: 401, headers: { "x-function-status": "HTTP" } }));
  expect([own.ok, own.status, own.json()]).toEqual([false, 401, [1]]);
  await expect(invoke(new Response("", { status: 404 }))).rejects.toMatchObject({ code: "NOT_FOUND" });
});
