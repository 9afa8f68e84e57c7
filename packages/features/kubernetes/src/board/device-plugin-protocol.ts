// The protocol between a kubelet and a device plugin. Names and field numbers come from `k8s.io/kubelet/pkg/apis/deviceplugin/v1beta1`.
import type { ServiceDefinition } from "@grpc/grpc-js";
import { encodeFields, repeatedFields } from "@pi-controller/runtime/protobuf";
import { servedMethod } from "../driver/grpc-method.ts";

const VERSION = "v1beta1";

interface RegisterRequest {
  /** The file name of the plugin's socket. */
  readonly endpoint: string;
  readonly resource_name: string;
}

interface Device {
  readonly ID: string;
  readonly health: string;
}

export interface ListAndWatchResponse {
  readonly devices: readonly Device[];
}

export interface AllocateRequest {
  /** One for each container. The ids of the devices are not read, because there is only one. */
  readonly container_requests: readonly unknown[];
}

interface DeviceSpec {
  readonly container_path: string;
  readonly host_path: string;
  readonly permissions: string;
}

interface ContainerResponse {
  readonly devices: readonly DeviceSpec[];
}

export interface AllocateResponse {
  readonly container_responses: readonly ContainerResponse[];
}

/** The kubelet's method with which a plugin registers. Its response is empty. */
export const REGISTER_PATH = `/${VERSION}.Registration/Register`;

export function encodeRegisterRequest(request: RegisterRequest): Buffer {
  return Buffer.from(
    encodeFields([
      [1, VERSION],
      [2, request.endpoint],
      [3, request.resource_name],
    ]),
  );
}

/** The service that the plugin provides. */
export const devicePlugin = {
  GetDevicePluginOptions: servedMethod({
    path: `/${VERSION}.DevicePlugin/GetDevicePluginOptions`,
    decode: () => ({}),
    encode: () => [],
  }),
  ListAndWatch: servedMethod({
    path: `/${VERSION}.DevicePlugin/ListAndWatch`,
    decode: () => ({}),
    encode: ({ devices }: ListAndWatchResponse) => repeatedFields(1, devices.map(encodeDevice)),
    responseStream: true,
  }),
  Allocate: servedMethod({
    path: `/${VERSION}.DevicePlugin/Allocate`,
    decode: (request): AllocateRequest => ({ container_requests: request.messages(1) }),
    encode: (response: AllocateResponse) =>
      repeatedFields(1, response.container_responses.map(encodeContainerResponse)),
  }),
} satisfies ServiceDefinition;

function encodeDevice({ ID, health }: Device): Uint8Array {
  return encodeFields([
    [1, ID],
    [2, health],
  ]);
}

function encodeContainerResponse({ devices }: ContainerResponse): Uint8Array {
  return encodeFields(repeatedFields(3, devices.map(encodeDeviceSpec)));
}

function encodeDeviceSpec(spec: DeviceSpec): Uint8Array {
  return encodeFields([
    [1, spec.container_path],
    [2, spec.host_path],
    [3, spec.permissions],
  ]);
}
