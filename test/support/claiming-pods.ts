import { pod, podSpec, workload } from "./machines/pod-manifests.ts";

const DRIVER = "pins.pi-controller.io";

/** What a claim asks for in one request. */
export interface DeviceRequest {
  readonly deviceClass: "pin" | "bus";
  /** A CEL expression, in which `it` stands for the attributes of a device. */
  readonly selector: string;
  /** Fields of its PinConfig. */
  readonly config?: object;
}

/** GPIO17 as an output that goes low when its pod ends. */
export const LED: DeviceRequest = {
  deviceClass: "pin",
  selector: "it.gpio == 17",
  config: { mode: "output", onExpire: "low" },
};

export interface PodOptions {
  /** More fields of the pod's spec. */
  readonly spec?: object;
  /** More fields of its container. */
  readonly container?: object;
}

/** The spec of a ResourceClaim. */
export function claimSpec(requests: readonly DeviceRequest[]): object {
  const named = requests.map((request, index) => ({ ...request, name: `device-${index}` }));
  const parameters = { apiVersion: "hardware.pi-controller.io/v1", kind: "PinConfig" };
  return {
    devices: {
      requests: named.map(({ deviceClass, name, selector }) => ({
        name,
        exactly: {
          deviceClassName: `${deviceClass}.pi-controller.io`,
          selectors: [{ cel: { expression: `cel.bind(it, device.attributes["${DRIVER}"], ${selector})` } }],
        },
      })),
      config: named.map(({ config, name }) => ({
        requests: [name],
        opaque: { driver: DRIVER, parameters: { ...parameters, ...config } },
      })),
    },
  };
}

/** A pod on the node `pi-b`, and its claim template of the same name. */
export function claimingPod(
  name: string,
  requests: readonly DeviceRequest[],
  options: PodOptions = {},
): readonly object[] {
  return [
    claimTemplate(name, requests),
    pod(name, claimingPodSpec({ resourceClaimTemplateName: name }, options)),
  ];
}

/** A pod on the node `pi-b` that uses an existing ResourceClaim. */
export function podWithClaim(name: string, resourceClaimName: string): object {
  return pod(name, claimingPodSpec({ resourceClaimName }));
}

/** A Deployment of one pod on the node `pi-b` with the default strategy, and its claim template of the same name. */
export function claimingDeployment(name: string, requests: readonly DeviceRequest[]): readonly object[] {
  const spec = claimingPodSpec({ resourceClaimTemplateName: name });
  return [claimTemplate(name, requests), workload("Deployment", name, spec)];
}

function claimTemplate(name: string, requests: readonly DeviceRequest[]): object {
  const spec = { spec: claimSpec(requests) };
  return { apiVersion: "resource.k8s.io/v1", kind: "ResourceClaimTemplate", metadata: { name }, spec };
}

function claimingPodSpec(source: object, { container = {}, spec }: PodOptions = {}): object {
  return {
    ...podSpec({ node: "pi-b", claimsPin: true, container }),
    resourceClaims: [{ name: "pin", ...source }],
    ...spec,
  };
}
