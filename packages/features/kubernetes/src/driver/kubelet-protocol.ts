// The protocol between a kubelet and a DRA driver. Names and field numbers come from `k8s.io/kubelet/pkg/apis/pluginregistration/v1`
// and `k8s.io/kubelet/pkg/apis/dra/v1`.
import type { ServiceDefinition } from "@grpc/grpc-js";
import {
  type DecodedFields,
  encodeFields,
  type Field,
  mapFields,
  repeatedFields,
} from "@pi-controller/runtime/protobuf";
import { servedMethod } from "./grpc-method.ts";

interface PluginInfo {
  readonly type: string;
  readonly name: string;
  readonly endpoint: string;
  readonly supported_versions: readonly string[];
}

export interface RegistrationStatus {
  readonly plugin_registered: boolean;
  readonly error: string;
}

export interface KubeletClaim {
  readonly namespace: string;
  readonly uid: string;
  readonly name: string;
}

export interface PreparedDevice {
  /** The claim's requests that this device satisfies. */
  readonly request_names: readonly string[];
  readonly pool_name: string;
  readonly device_name: string;
  /** Container Device Interface ids, such as `pi-controller.io/pin=gpio17`. */
  readonly cdi_device_ids: readonly string[];
}

interface ClaimResult {
  readonly devices?: readonly PreparedDevice[];
  readonly error?: string;
}

interface ClaimResults {
  /** By the claim's uid. */
  readonly claims: Readonly<Record<string, ClaimResult>>;
}

export const registrationService = {
  GetInfo: servedMethod({
    path: "/pluginregistration.Registration/GetInfo",
    decode: () => ({}),
    encode: (info: PluginInfo) => [
      [1, info.type],
      [2, info.name],
      [3, info.endpoint],
      ...repeatedFields(4, info.supported_versions),
    ],
  }),
  NotifyRegistrationStatus: servedMethod({
    path: "/pluginregistration.Registration/NotifyRegistrationStatus",
    decode: (status): RegistrationStatus => ({
      plugin_registered: status.integer(1) !== 0,
      error: status.text(2),
    }),
    encode: () => [],
  }),
} satisfies ServiceDefinition;

const DRIVER_SERVICE = "/k8s.io.kubelet.pkg.apis.dra.v1.DRAPlugin";
export const driverService = {
  NodePrepareResources: servedMethod({
    path: `${DRIVER_SERVICE}/NodePrepareResources`,
    decode: decodeClaims,
    encode: (results: ClaimResults) =>
      resultFields(results, ({ devices = [], error }) => [
        ...repeatedFields(1, devices.map(encodeDevice)),
        [2, error],
      ]),
  }),
  NodeUnprepareResources: servedMethod({
    path: `${DRIVER_SERVICE}/NodeUnprepareResources`,
    decode: decodeClaims,
    encode: (results: ClaimResults) => resultFields(results, ({ error }) => [[1, error]]),
  }),
} satisfies ServiceDefinition;

function decodeClaims(request: DecodedFields): { readonly claims: readonly KubeletClaim[] } {
  const claims = request.messages(1);
  return {
    claims: claims.map((claim) => ({ namespace: claim.text(1), uid: claim.text(2), name: claim.text(3) })),
  };
}

function resultFields({ claims }: ClaimResults, fieldsOf: (result: ClaimResult) => Field[]): Field[] {
  return mapFields(
    1,
    Object.entries(claims).map(([uid, result]) => [uid, encodeFields(fieldsOf(result))]),
  );
}

function encodeDevice(device: PreparedDevice): Uint8Array {
  return encodeFields([
    ...repeatedFields(1, device.request_names),
    [2, device.pool_name],
    [3, device.device_name],
    ...repeatedFields(4, device.cdi_device_ids),
  ]);
}
