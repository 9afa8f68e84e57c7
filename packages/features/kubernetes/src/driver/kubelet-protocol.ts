import type { ServiceDefinition } from "@grpc/grpc-js";
import { methodsOf } from "./grpc-method.ts";

/**
 * The protocol between a kubelet and a DRA driver. Names and numbers come from `k8s.io/kubelet/pkg/apis/pluginregistration/v1` and
 * `k8s.io/kubelet/pkg/apis/dra/v1`.
 */
const method = methodsOf(`syntax = "proto3";
message InfoRequest {}
message PluginInfo { string type = 1; string name = 2; string endpoint = 3; repeated string supported_versions = 4; }
message RegistrationStatus { bool plugin_registered = 1; string error = 2; }
message RegistrationStatusResponse {}
message Claim { string namespace = 1; string uid = 2; string name = 3; }
message Claims { repeated Claim claims = 1; }
message Device {
  repeated string request_names = 1;
  string pool_name = 2;
  string device_name = 3;
  repeated string cdi_device_ids = 4;
}
message Prepared { repeated Device devices = 1; string error = 2; }
message PreparedClaims { map<string, Prepared> claims = 1; }
message Unprepared { string error = 1; }
message UnpreparedClaims { map<string, Unprepared> claims = 1; }`);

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

export const registrationService: ServiceDefinition = {
  GetInfo: method("/pluginregistration.Registration/GetInfo", "InfoRequest", "PluginInfo"),
  NotifyRegistrationStatus: method(
    "/pluginregistration.Registration/NotifyRegistrationStatus",
    "RegistrationStatus",
    "RegistrationStatusResponse",
  ),
};

const DRIVER_SERVICE = "/k8s.io.kubelet.pkg.apis.dra.v1.DRAPlugin";
export const driverService: ServiceDefinition = {
  NodePrepareResources: method(`${DRIVER_SERVICE}/NodePrepareResources`, "Claims", "PreparedClaims"),
  NodeUnprepareResources: method(`${DRIVER_SERVICE}/NodeUnprepareResources`, "Claims", "UnpreparedClaims"),
};
