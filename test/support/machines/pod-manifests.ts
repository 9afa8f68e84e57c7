// Small Kubernetes objects whose containers run the test image.
import { TEST_IMAGE } from "../kubernetes-tools.ts";

/** The name of {@link pinClaimTemplate}. */
const CLAIM = "gpio17";

/** Lets a pod claim GPIO17 of its node. */
export const pinClaimTemplate = {
  apiVersion: "resource.k8s.io/v1",
  kind: "ResourceClaimTemplate",
  metadata: { name: CLAIM },
  spec: {
    spec: {
      devices: {
        requests: [
          {
            name: "pin",
            exactly: {
              deviceClassName: "pin.pi-controller.io",
              selectors: [{ cel: { expression: 'device.attributes["pins.pi-controller.io"].gpio == 17' } }],
            },
          },
        ],
      },
    },
  },
};

export interface PodOptions {
  /** The node to run on; any by default. */
  readonly node?: string;
  /** Whether it claims a pin through {@link pinClaimTemplate}. */
  readonly claimsPin?: boolean;
  /** Further fields of its one container, which sleeps unless it is given a `command`. */
  readonly container?: object;
}

export function podSpec({ node, claimsPin = false, container }: PodOptions = {}): object {
  const resources = claimsPin ? { claims: [{ name: "pin" }] } : {};
  return {
    // The first process of a container ignores SIGTERM.
    terminationGracePeriodSeconds: 1,
    nodeSelector: node === undefined ? {} : { "kubernetes.io/hostname": node },
    resourceClaims: claimsPin ? [{ name: "pin", resourceClaimTemplateName: CLAIM }] : [],
    containers: [{ name: "main", image: TEST_IMAGE, resources, ...container }],
  };
}

export function pod(name: string, spec: object): object {
  return { apiVersion: "v1", kind: "Pod", metadata: { name }, spec };
}

/** One replica of a pod with this spec, labelled `app: NAME`. */
export function workload(kind: "Deployment" | "StatefulSet", name: string, spec: object): object {
  const labels = { app: name };
  return {
    apiVersion: "apps/v1",
    kind,
    metadata: { name },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  };
}
