import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { bearer } from "../../scripts/mesh-setup.ts";
import { askItself } from "../support/machines/installed-peer.ts";
import type { TwoClusters } from "../support/machines/two-clusters.ts";
import { waitFor } from "../support/wait.ts";

const PATIENTLY = { withinMs: 180_000, everyMs: 500 };
/** The guide's image, which contains Node. */
const NODE_IMAGE = "greeter:1.0";
/** The names by which oprc-function.ts knows what to do. */
const BINDINGS = ["echo", "describe", "call"];

/** A package with the gRPC function of oprc-function.ts, deployed as `name` in one cluster. */
function oprcPackage(name: string, cluster: string, mayCall: readonly string[] = []): string {
  const source = readFileSync(new URL("../support/oprc-function.ts", import.meta.url), "utf8");
  const container = {
    container_image: NODE_IMAGE,
    command: ["node", "--input-type=module-typescript", "--eval", source],
    port: 8080,
  };
  const bindings = BINDINGS.map((binding) => ({ name: binding, function_key: "main", stateless: true }));
  // JSON is YAML.
  return JSON.stringify({
    name,
    classes: [{ key: "Main", function_bindings: bindings }],
    functions: [{ key: "main", may_call: mayCall, provision_config: container }],
    deployments: [{ key: name, package_name: name, class_key: "Main", target_envs: [cluster] }],
  });
}

/** Calls to and from real pods. @param clusters have followed the guide as far as deploying `hello` */
export function describeCalls(clusters: () => TwoClusters): void {
  /** Repeats a call until it succeeds, because nodes learn of a new deployment at different times. @returns the body */
  function call(machine: string, path: string, body: string): Promise<unknown> {
    const { access, machine: find } = clusters();
    const headers = { ...bearer(access), accept: "application/json" };
    const attempt = async () => {
      const answer = await askItself(find(machine))(`/api/class/${path}`, { method: "POST", headers, body });
      if (answer.status !== 200) throw new Error(`${answer.status} ${JSON.stringify(answer.body)}`);
      return answer.body;
    };
    return waitFor(`${path} answers at ${machine}`, attempt, PATIENTLY);
  }

  /** Has the pod of `caller` in edge make a call, until that ends in `expected`: a status, and the start of the body. */
  async function callFromPod(path: string, expected: RegExp): Promise<void> {
    const attempt = async () => {
      const { result } = (await call("pi-d", "caller/0/invokes/call", path)) as { result: string };
      expect(result).toMatch(expected);
      return true;
    };
    await waitFor(`the pod's call to ${path} ends as expected`, attempt, PATIENTLY);
  }

  describe("calls", () => {
    it("reach a gRPC function in one cluster from the nodes of both", async () => {
      const { command } = clusters();
      await command("POST", "deployments", { source: oprcPackage("callee", "home") });
      await command("POST", "deployments", { source: oprcPackage("caller", "edge", ["callee"]) });
      for (const machine of ["pi-a", "pi-b", "pi-d"]) {
        expect(await call(machine, "callee.Main/0/objects/Order-7/invokes/describe", "tea")).toMatchObject({
          classId: "callee.Main",
          functionId: "describe",
          objectId: "order-7",
          payload: "tea",
        });
      }
    });

    it("reach a service in another cluster from a pod, if its may_call allows that", async () => {
      await callFromPod("/api/class/callee/0/invokes/echo", /^200 from a pod$/);
      await callFromPod("/api/class/hello/0/invokes/web", /^403 .*may not call hello/);
      await callFromPod("/api/v2/deployments", /^401 /);
    });

    it("fail once the deployments are deleted", async () => {
      const { access, command, machine } = clusters();
      for (const name of ["caller", "callee"]) await command("DELETE", `deployments/${name}`);
      const request = { method: "POST", headers: bearer(access) };
      const isGone = async () =>
        (await askItself(machine("pi-d"))("/api/class/callee/0/invokes/echo", request)).status === 404;
      await waitFor("callee is gone", isGone, PATIENTLY);
    });
  });
}
