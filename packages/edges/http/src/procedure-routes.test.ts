import { once } from "node:events";
import { Agent, type IncomingMessage, request } from "node:http";
import { type Arrival, type CallContext, implement, procedure, takesKey } from "@pi-controller/procedures";
import type { Problem } from "@pi-controller/schema";
import { describe, expect, it, onTestFinished } from "vitest";
import * as z from "zod";
import { memoryProcedures } from "./testing/memory-procedures.ts";
import { nodeId } from "./testing/samples.ts";
import { asUser, startApi } from "./testing/start-api.ts";

describe("a procedure's route", () => {
  it("merges path, query and body into the input, and responds as defined", async () => {
    const { url, fetch } = await startApi();
    const made = await fetch(`${url}/api/v2/things/jar`, {
      method: "PUT",
      headers: { "content-type": "application/json" },
      body: '{"size":12}',
    });
    expect([made.status, await made.json()]).toEqual([201, { id: "jar", size: 12, by: "ada" }]);
    const list = await fetch(`${url}/api/v2/things?size=2&large=true`);
    expect(await list.json()).toEqual({ items: [{ id: "jar", size: 12, by: "ada" }] });
    const text = await fetch(`${url}/api/v2/things/jar/text`);
    expect(text.headers.get("content-type")).toMatch(/^application\/yaml/);
    expect(await text.text()).toBe("size: 12\n");
    const removed = await fetch(`${url}/api/v2/things/jar?force=true`, { method: "DELETE" });
    expect([removed.status, await removed.text()]).toEqual([204, ""]);
  });

  it("tells the procedure when its client has given up", async () => {
    const called = Promise.withResolvers<CallContext>();
    const done = Promise.withResolvers<null>();
    const wait = procedure({
      name: "things.wait",
      summary: "Wait",
      input: z.strictObject({}),
      output: z.null(),
      right: { verb: "update", resource: "jobs" },
      http: { method: "POST", path: "/api/v2/wait" },
    });
    const more = [implement(wait, (_, context) => (called.resolve(context), done.promise))];
    const { url, fetch } = await startApi({ more });
    const client = new AbortController();
    const response = fetch(`${url}/api/v2/wait`, { method: "POST", signal: client.signal });
    const { isAbandoned } = await called.promise;
    expect(isAbandoned?.()).toBe(false);
    client.abort();
    await expect(response).rejects.toThrow();
    await expect.poll(() => isAbandoned?.()).toBe(true);
    done.resolve(null);
  });

  it("passes on connection details, and closes the connection if the procedure asks to", async () => {
    const arrivals: unknown[] = [];
    const knock = procedure({
      name: "things.knock",
      summary: "Knock",
      input: z.strictObject({}),
      output: z.null(),
      right: { verb: "update", resource: "jobs" },
      http: { method: "POST", path: "/api/v2/knock" },
    });
    const answer = implement(knock, (_, { arrival, tell }) => {
      arrivals.push(arrival);
      if (arrivals.length > 1) tell?.({ endsConnection: true });
      return null;
    });
    const { url } = await startApi({ more: [answer] });
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    onTestFinished(() => agent.destroy());
    for (let round = 0; round < 3; round++) {
      const sent = request(`${url}/api/v2/knock`, { method: "POST", agent, headers: asUser("ada") }).end();
      const [response] = (await once(sent, "response")) as [IncomingMessage];
      expect(response.statusCode).toBe(204);
      await once(response.resume(), "end");
    }
    const [first, second, third] = arrivals as readonly Arrival[];
    expect(first).toEqual({ connectedMs: expect.any(Number), isIndirect: true });
    expect(second).toEqual(first);
    expect(third?.connectedMs).toBeGreaterThan(first?.connectedMs ?? Number.POSITIVE_INFINITY);
  });

  it("audits who read a secret", async () => {
    const { url, fetch, security } = await startApi();
    await fetch(`${url}/api/v2/things`);
    await fetch(`${url}/api/v2/things/box/text`);
    expect(security.records).toMatchObject([
      { actor: "ada", action: "things.print", target: "box", outcome: "allowed" },
    ]);
  });

  it("names the invalid field", async () => {
    const { url, fetch } = await startApi();
    const problemOf = async (method: string, path: string, body?: string) => {
      const headers: Record<string, string> =
        body === undefined ? {} : { "content-type": "application/json" };
      const answer = await fetch(`${url}/api/v2/${path}`, { method, headers, body: body ?? null });
      expect(answer.status).toBe(400);
      return ((await answer.json()) as Problem).fields?.map(({ field }) => field);
    };
    expect(await problemOf("GET", "things?size=many")).toEqual(["size"]);
    expect(await problemOf("GET", "things?size=1&size=2")).toEqual(["size"]);
    expect(await problemOf("GET", "things?large=yes")).toEqual(["large"]);
    expect(await problemOf("GET", "things?colour=red")).toEqual(["colour"]);
    expect(await problemOf("PUT", "things/jar", '{"size":0}')).toEqual(["size"]);
    expect(await problemOf("PUT", "things/jar", '{"size":1,"__proto__":1}')).toEqual(["__proto__"]);
    // Otherwise authorization would check the object in the path, while the procedure acts on the one in the body.
    expect(await problemOf("PUT", "things/jar", '{"size":1,"id":"box"}')).toEqual(["id"]);
    expect(await problemOf("PUT", "things/J%20", '{"size":1}')).toEqual(["id"]);
    expect(await problemOf("PUT", "things/jar", "[]")).toEqual([""]);
  });

  it("checks the right before the body, and audits the denial", async () => {
    const { url, security } = await startApi();
    const answer = await fetch(`${url}/api/v2/things/jar`, {
      method: "PUT",
      headers: { ...asUser("nemo"), "content-type": "text/plain" },
      body: "no JSON",
    });
    expect(answer.status).toBe(403);
    expect(security.records).toMatchObject([
      { actor: "nemo", action: "things.make", target: "jar", outcome: "denied" },
    ]);
  });

  it("runs a repeated change once, and repeats its status and entity tag", async () => {
    const { url, fetch, nodes } = await startApi();
    const register = async () => {
      const answer = await fetch(`${url}/api/v2/nodes`, {
        method: "POST",
        headers: { "content-type": "application/json", "idempotency-key": "key-0001" },
        body: '{"address":"roof.local"}',
      });
      return { status: answer.status, etag: answer.headers.get("etag"), body: await answer.text() };
    };
    const first = await register();
    expect(first).toMatchObject({ status: 201, etag: expect.any(String) });
    expect(await register()).toEqual(first);
    expect(nodes.contexts).toHaveLength(1);
  });

  it("refuses an idempotency key that is malformed, or was used for another request", async () => {
    const { url, fetch, nodes } = await startApi();
    const rename = async (name: string, key: string) => {
      const answer = await fetch(`${url}/api/v2/nodes/${nodeId(1)}`, {
        method: "PATCH",
        headers: { "content-type": "application/json", "idempotency-key": key },
        body: JSON.stringify({ name }),
      });
      return answer.status;
    };
    expect(await rename("roof", "key-0001")).toBe(200);
    expect([await rename("shed", "key-0001"), await rename("shed", "x")]).toEqual([400, 400]);
    expect(nodes.get(nodeId(1)).value.name).toBe("roof");
  });

  it("does not cache responses that involve a password or token", () => {
    const secret = memoryProcedures().definitions.filter(({ name, input, output }) => {
      const givesToken =
        output instanceof z.ZodObject && "token" in output.shape && !name.startsWith("pins.");
      return "password" in input.shape || givesToken;
    });
    expect(secret.map(({ name }) => name)).toEqual(
      expect.arrayContaining(["users.create", "session.create-jwt"]),
    );
    // The exception answers with nothing.
    expect(secret.filter(takesKey).map(({ name }) => name)).toEqual(["terminal-logins.approve"]);
  });
});
