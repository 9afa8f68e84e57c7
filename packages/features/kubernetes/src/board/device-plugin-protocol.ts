import type { ServiceDefinition } from "@grpc/grpc-js";
import { methodsOf } from "../driver/grpc-method.ts";

/**
 * The protocol between a kubelet and a device plugin. Names and numbers come from `k8s.io/kubelet/pkg/apis/deviceplugin/v1beta1`.
 */
const method = methodsOf(`syntax = "proto3";
message Empty {}
message Options { bool pre_start_required = 1; bool get_preferred_allocation_available = 2; }
message RegisterRequest { string version = 1; string endpoint = 2; string resource_name = 3; Options options = 4; }
message Device { string ID = 1; string health = 2; }
message Devices { repeated Device devices = 1; }
message ContainerRequest { repeated string devices_ids = 1; }
message AllocateRequest { repeated ContainerRequest container_requests = 1; }
message DeviceSpec { string container_path = 1; string host_path = 2; string permissions = 3; }
message ContainerResponse { repeated DeviceSpec devices = 3; }
message AllocateResponse { repeated ContainerResponse container_responses = 1; }`);

export const VERSION = "v1beta1";

/** The service that the kubelet provides. */
export const registration = {
  Register: method(`/${VERSION}.Registration/Register`, "RegisterRequest", "Empty"),
} satisfies ServiceDefinition;

/** The service that the plugin provides. */
export const devicePlugin = {
  GetDevicePluginOptions: method(`/${VERSION}.DevicePlugin/GetDevicePluginOptions`, "Empty", "Options"),
  ListAndWatch: method(`/${VERSION}.DevicePlugin/ListAndWatch`, "Empty", "Devices", { streams: true }),
  Allocate: method(`/${VERSION}.DevicePlugin/Allocate`, "AllocateRequest", "AllocateResponse"),
} satisfies ServiceDefinition;

export interface AllocateRequest {
  readonly container_requests: readonly { readonly devices_ids: readonly string[] }[];
}
