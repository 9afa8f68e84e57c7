import { generateKeyPairSync, sign } from "node:crypto";
import { ClusterEvidence } from "@pi-controller/kubernetes";
import { systemClock } from "@pi-controller/runtime";
import { beforeAll, describe, expect, it } from "vitest";
import type { K3sMachine } from "../support/k3s-machines.ts";
import { codeOf } from "../support/pins.ts";

const SELF = "12D3KooWSelf";
const NAMESPACE = "--namespace=pi-controller";

/** The same token as another cluster would issue it: only the signing key differs. */
function fromAnotherCluster(token: string): string {
  const content = token.slice(0, token.lastIndexOf("."));
  const { alg } = JSON.parse(Buffer.from(content.split(".")[0] ?? "", "base64url").toString()) as {
    alg: string;
  };
  const { privateKey: key } =
    alg === "RS256"
      ? generateKeyPairSync("rsa", { modulusLength: 2048 })
      : generateKeyPairSync("ec", { namedCurve: "P-256" });
  const signature = sign("sha256", Buffer.from(content), { key, dsaEncoding: "ieee-p1363" });
  return `${content}.${signature.toString("base64url")}`;
}

/** A node has its cluster review the tokens that it is shown. @param machine has the objects of `crds/` */
export function describeClusterEvidence(machine: () => K3sMachine): void {
  describe("a cluster's evidence", () => {
    let server: K3sMachine;
    let evidence: ClusterEvidence;
    let cluster: { readonly id: string; readonly uid: string } | undefined;
    let reviews = 0;
    let passedMs = 0;

    beforeAll(async () => {
      server = machine();
      await server.kubectl("create", "serviceaccount", "other", NAMESPACE);
      evidence = new ClusterEvidence(
        {
          clock: { ...systemClock(), now: () => Date.now() + passedMs },
          ownNode: { get: () => cluster && { cluster, kubeName: "pi-a", role: "server" } },
          async nodeKubeconfig() {
            reviews++;
            return server.read("/etc/rancher/k3s/k3s.yaml");
          },
        },
        { self: SELF },
      );
    });

    function token(audience = `pi-controller:${SELF}`, account = "pins-controller") {
      return server.kubectl("create", "token", account, NAMESPACE, `--audience=${audience}`, "--duration=1h");
    }

    const outcome = async (text: string) => codeOf(Promise.resolve(evidence.verify(`kubernetes ${text}`)));

    it("accepts its controller's token for this node, and caches the review", async () => {
      cluster = { id: "home", uid: "1" };
      const text = `kubernetes ${await token()}`;
      reviews = 0;
      const [requester] = await Promise.all([evidence.verify(text), evidence.verify(text)]);
      await evidence.verify(text);
      expect(reviews).toBe(1);
      // The account may be gone meanwhile, however long its token was to live.
      passedMs = 601_000;
      await evidence.verify(text);
      expect(reviews).toBe(2);
      passedMs = 0;
      expect(requester).toMatchObject({ userName: "kubernetes:home", userId: null });
      expect(requester?.refusal({ verb: "create", resource: "gpio", namespace: "default" })).toBeUndefined();
      for (const access of [
        { verb: "create", resource: "gpio" },
        { verb: "revoke", resource: "gpio", namespace: "default" },
        { verb: "create", resource: "gpio-stops" },
        { verb: "list", resource: "nodes" },
      ] as const) {
        expect(requester?.refusal(access)).toContain("may only reserve and use pins in namespaces");
      }
    });

    it("rejects a token of another node, account or cluster", async () => {
      cluster = { id: "home", uid: "1" };
      expect(evidence.verify(await token())).toBeUndefined();
      expect(await outcome(await token("pi-controller:12D3KooWOther"))).toBe("UNAUTHENTICATED");
      expect(await outcome(await token(undefined, "other"))).toBe("UNAUTHENTICATED");
      expect(await outcome(fromAnotherCluster(await token()))).toBe("UNAUTHENTICATED");
      expect(await outcome("nonsense")).toBe("UNAUTHENTICATED");
      const good = await token();
      expect(await outcome(good)).toBeUndefined();
      cluster = undefined;
      expect(await outcome(good)).toBe("UNAUTHENTICATED");
    });
  });
}
