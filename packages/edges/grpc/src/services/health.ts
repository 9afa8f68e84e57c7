import { MeshError, type Health as PeerHealth } from "@pi-controller/schema";
import { LOGGED_IN } from "../call.ts";
import {
  Health,
  HealthCheckResponse_ServingStatus as Status,
} from "../generated/grpc/health/v1/health_pb.ts";
import { type Service, service } from "../service.ts";

const POLL_INTERVAL_MS = 1_000;

/**
 * The standard health service. All services have the peer's readiness, as `/readyz` reports it. Only `Check` needs no login.
 *
 * @param services their full names; the empty name stands for the whole server
 */
export function healthService(health: () => PeerHealth, services: readonly string[]): Service {
  const names = ["", ...services];
  const statusOf = (name: string): Status => {
    if (!names.includes(name)) return Status.SERVICE_UNKNOWN;
    return health().ready ? Status.SERVING : Status.NOT_SERVING;
  };
  return service(Health, {
    check(request) {
      const status = statusOf(request.service);
      if (status === Status.SERVICE_UNKNOWN) throw new MeshError("NOT_FOUND", "There is no such service");
      return { status };
    },

    list(_request, call) {
      call.authorize(LOGGED_IN);
      return { statuses: Object.fromEntries(names.map((name) => [name, { status: statusOf(name) }])) };
    },

    async *watch(request, call) {
      call.authorize(LOGGED_IN);
      for (let sent: Status | undefined; ; await call.sleep(POLL_INTERVAL_MS)) {
        const status = statusOf(request.service);
        if (status !== sent) yield { status };
        sent = status;
      }
    },
  });
}
