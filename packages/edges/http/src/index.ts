export type { PeerProtocol } from "./access/route-access.ts";
export { type Api, createApi } from "./create-api.ts";
export { createSetupApi } from "./create-setup-api.ts";
export { type ApiOptions } from "./options.ts";
export type { InstallationPort } from "./routes/enrolment-routes.ts";
