import { X509Certificate } from "node:crypto";
import type { KubePod } from "@pi-controller/kube/objects";
import { describe, expect, it } from "vitest";
import type { Child, LiveChild } from "../runtime/children.ts";
import type { RuntimeView } from "../runtime/extension.ts";
import type { StoreSpec } from "../runtime/spec.ts";
import { classRuntime, metadataOf, viewOf } from "../runtime/view.fixture.ts";
import { locateStore, secretValue, storeName } from "./location.ts";
import { storeExtension } from "./store-extension.ts";
import { POD_NAME_LABEL } from "./valkey/primary-routing.ts";

const NAME = storeName("shop");
const VALKEY: StoreSpec = { engine: "valkey", replicas: 3 };
const ETCD: StoreSpec = { engine: "etcd", replicas: 3 };

type Live = Map<string, LiveChild>;

function view(store: StoreSpec, live: Live, pods: readonly KubePod[] = []): RuntimeView {
  return { ...viewOf(classRuntime({ store }), { pods }), child: (kind, name) => live.get(`${kind}/${name}`) };
}

/** Records the missing children as existing, each Service with a new address, until none is missing. */
async function settle(store: StoreSpec, live: Live = new Map(), network = "10.43.0"): Promise<Live> {
  for (;;) {
    const children = await storeExtension.children(view(store, live));
    const missing = children.filter(({ kind, name }) => !live.has(`${kind}/${name}`));
    if (missing.length === 0) return live;
    for (const { kind, name, body } of missing) {
      const allocated = kind === "Service" && { spec: { clusterIP: `${network}.${live.size}` } };
      live.set(`${kind}/${name}`, { metadata: metadataOf(name), ...body, ...allocated });
    }
  }
}

function retained(live: Live): Live {
  return new Map([...live].filter(([key]) => key === `Secret/${NAME}`));
}

const kinds = (children: readonly Child[]) => children.map(({ kind }) => kind);

describe("the store's children", () => {
  it("keep the same names across versions, because volumes are found by name", () => {
    expect(NAME).toBe("shop-object-store-633279");
  });

  it("are absent for a class without objects", async () => {
    const stateless = viewOf(classRuntime());
    expect(await storeExtension.children(stateless)).toEqual([]);
    expect(storeExtension.podAdditions(stateless, "web")).toEqual({});
    expect(storeExtension.storeStatus(stateless)).toBeUndefined();
  });

  it("are a Secret, a Service and a StatefulSet for a single Valkey", async () => {
    const single = { ...VALKEY, replicas: 1 };
    expect(kinds(await storeExtension.children(view(single, await settle(single))))).toEqual([
      "Secret",
      "Service",
      "StatefulSet",
    ]);
  });

  it("omit the StatefulSet while the Services belong to a deleted ClassRuntime", async () => {
    const live = await settle(VALKEY);
    const ownerReferences = [{ apiVersion: "v1", kind: "ClassRuntime", name: "shop", uid: "earlier" }];
    live.set(`Service/${NAME}-1`, {
      metadata: { ...metadataOf(`${NAME}-1`), ownerReferences },
      spec: { clusterIP: "10.43.9.9" },
    });
    expect(kinds(await storeExtension.children(view(VALKEY, live)))).not.toContain("StatefulSet");
  });

  it.each([VALKEY, ETCD])(
    "are identical under every leader for $engine, with credentials only in Secrets",
    async (store) => {
      const live = await settle(store);
      const render = async () => [
        await storeExtension.children(view(store, live)),
        storeExtension.podAdditions(view(store, live), "web"),
      ];
      expect(await render()).toEqual(await render());
      const location = locateStore((kind, name) => live.get(`${kind}/${name}`), NAME);
      const credential = location?.engine === "etcd" ? location.tls.key.split("\n")[1] : location?.password;
      expect(credential?.length).toBeGreaterThan(40);
      expect(JSON.stringify(await render())).not.toContain(credential);
      expect(JSON.stringify(await render())).not.toContain("ca.key");
    },
  );

  it.each<Partial<StoreSpec>>([
    { engine: "etcd" },
    { replicas: 1 },
    { size: "2Gi" },
    { storageClassName: "ssd" },
  ])("are refused if %o does not match the retained volumes", async (change) => {
    const live = retained(await settle(VALKEY));
    await expect(storeExtension.children(view({ ...VALKEY, ...change }, live))).rejects.toThrow(
      "The object store already exists as valkey with 3 replicas of 1024 MiB",
    );
  });

  it("are accepted with a different image or an equivalent size", async () => {
    const live = await settle(
      { ...VALKEY, image: "valkey:10", size: "1073741824" },
      retained(await settle(VALKEY)),
    );
    expect(live.has(`StatefulSet/${NAME}`)).toBe(true);
  });

  it("include a certificate from the retained CA for etcd's new address", async () => {
    const live = await settle(ETCD, retained(await settle(ETCD)), "10.43.7");
    const [authority, server] = [...live]
      .filter(([key]) => key.startsWith("Secret/"))
      .map(([, secret]) => secret);
    const certificate = new X509Certificate(secretValue(server as LiveChild, "server.crt"));
    expect(
      certificate.verify(new X509Certificate(secretValue(authority as LiveChild, "ca.crt")).publicKey),
    ).toBe(true);
    expect(certificate.checkIP("10.43.7.1")).toBeDefined();
    expect(certificate.checkHost(`${NAME}-2`)).toBeDefined();
  });
});

describe("the status of a replicated Valkey", () => {
  it("is Available only once its Service points to the primary", async () => {
    const live = await settle(VALKEY);
    const conditions = [{ type: "Ready", status: "True" }];
    const pods = [0, 1, 2].map((ordinal) => ({
      metadata: metadataOf(`${NAME}-${ordinal}`),
      spec: { containers: [] },
      status: { conditions },
    }));
    const status = () => storeExtension.storeStatus(view(VALKEY, live, pods));
    expect(status()).toMatchObject({ state: "Progressing", reason: "FindingPrimary" });
    const spec = { clusterIP: "10.43.0.1", selector: { [POD_NAME_LABEL]: `${NAME}-0` } };
    live.set(`Service/${NAME}`, { metadata: metadataOf(NAME), spec });
    expect(status()).toEqual({
      state: "Available",
      replicas: 3,
      readyReplicas: 3,
      address: "10.43.0.1:6379",
    });
  });
});
