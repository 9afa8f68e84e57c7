// Provides the settings that a function's pod needs to call other functions through the peer on its node.

import { unlessNotFound } from "@pi-controller/kube";
import type { ConfigMap } from "@pi-controller/kube/objects";
import { Reconciler, type Service, SingleTimer, Subscriptions } from "@pi-controller/runtime";
import type { DeploymentsComponents } from "../ports.ts";
import type { PodAdditions, RuntimeExtension } from "../runtime/extension.ts";
import type { LeaderTerm } from "../runtime/leader-term.ts";
import { NAMESPACE } from "../runtime/names.ts";
import { audienceOf, type PodIdentity } from "./pod-audience.ts";

/** Pods refer to it, so that their templates are the same under every leader. */
const CONFIG_MAP = "pi-controller-gateway";
const DIRECTORY = "/var/run/secrets/pi-controller";
const TOKEN_SECONDS = 3_600;
const RECHECK_MS = 30_000;

/** Gives the pods of deployments a token, the gateway's address and the mesh's root certificate. */
export const gatewayExtension: RuntimeExtension = {
  podAdditions: ({ runtime: { metadata } }, functionKey) =>
    metadata.namespace === NAMESPACE ? podAccess({ deployment: metadata.name, functionKey }) : {},
};

function podAccess(identity: PodIdentity): PodAdditions {
  const sources = [
    {
      serviceAccountToken: {
        audience: audienceOf(identity),
        expirationSeconds: TOKEN_SECONDS,
        path: "token",
      },
    },
    { configMap: { name: CONFIG_MAP, items: [{ key: "ca.crt", path: "ca.crt" }] } },
  ];
  return {
    env: [
      { name: "PI_CONTROLLER_NODE_IP", valueFrom: { fieldRef: { fieldPath: "status.hostIP" } } },
      {
        name: "PI_CONTROLLER_GATEWAY_PORT",
        valueFrom: { configMapKeyRef: { name: CONFIG_MAP, key: "port" } },
      },
      {
        name: "PI_CONTROLLER_GATEWAY_URL",
        value: "https://$(PI_CONTROLLER_NODE_IP):$(PI_CONTROLLER_GATEWAY_PORT)",
      },
      { name: "PI_CONTROLLER_TOKEN_FILE", value: `${DIRECTORY}/token` },
      { name: "PI_CONTROLLER_CA_FILE", value: `${DIRECTORY}/ca.crt` },
    ],
    volumes: [{ name: CONFIG_MAP, mountPath: DIRECTORY, source: { projected: { sources } } }],
  };
}

export type GatewayConfigComponents = Pick<
  DeploymentsComponents,
  "apiUrl" | "clock" | "logger" | "random" | "trust"
>;

/** Keeps the ConfigMap that pods cannot start without. It has no watch: it is checked again after pods or the root have changed. */
export class GatewayConfig implements Service {
  readonly name = "gateway configuration for pods";
  readonly #components: GatewayConfigComponents;
  readonly #term: LeaderTerm;
  readonly #subscriptions = new Subscriptions();
  readonly #passes: Reconciler;
  readonly #recheck: SingleTimer;
  #checkedMs = -Infinity;

  constructor(components: GatewayConfigComponents, term: LeaderTerm) {
    const { clock } = components;
    this.#components = components;
    this.#term = term;
    this.#passes = new Reconciler(components, {
      pass: () => this.#apply(),
      failureMessage: "Could not write the gateway's ConfigMap",
    });
    this.#recheck = new SingleTimer(clock, () => this.#passes.trigger());
  }

  async start(): Promise<void> {
    const { runtimes } = this.#term;
    const { trust } = this.#components;
    const checkAll = () => {
      for (const { metadata } of runtimes.all()) this.#onChange(metadata.namespace);
    };
    let root = trust.view.rootReplacement;
    this.#subscriptions.add(
      trust.observe(({ rootReplacement }) => {
        if (rootReplacement !== root) checkAll();
        root = rootReplacement;
      }),
      runtimes.observe(({ metadata }) => this.#onChange(metadata.namespace)),
      runtimes.observeChildren(({ namespace }) => this.#onChange(namespace)),
    );
    checkAll();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#recheck.cancel();
    this.#passes.stop();
    await this.#passes.settled();
  }

  #onChange(namespace: string | undefined): void {
    if (namespace !== NAMESPACE) return;
    this.#recheck.ensure(Math.max(0, this.#checkedMs + RECHECK_MS - this.#components.clock.monotonic()));
  }

  async #apply(): Promise<void> {
    const { apiUrl, clock, trust } = this.#components;
    const { kube } = this.#term;
    this.#checkedMs = clock.monotonic();
    const { port, protocol } = new URL(apiUrl());
    const { rootCertificate, rootReplacement } = trust.view;
    const data = {
      // A node that has not heard of the replacement yet still serves a chain to the old root.
      "ca.crt": rootCertificate + (rootReplacement?.isFinished === false ? rootReplacement.previous : ""),
      port: port || (protocol === "http:" ? "80" : "443"),
    };
    const collection = `/api/v1/namespaces/${NAMESPACE}/configmaps`;
    const path = `${collection}/${CONFIG_MAP}`;
    const found = await kube.get<ConfigMap>(path).catch(unlessNotFound);
    if (found === undefined) {
      await kube.create(collection, {
        apiVersion: "v1",
        kind: "ConfigMap",
        metadata: { name: CONFIG_MAP },
        data,
      });
    } else if (found.data?.["ca.crt"] !== data["ca.crt"] || found.data.port !== data.port) {
      await kube.merge(path, { data });
    }
  }
}
