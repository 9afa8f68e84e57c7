// Types that the SDK has exported since e8588053. The type check fails if one disappears; client-program.ts uses the earlier ones.
export type {
  ClientFetch,
  ClientRequest,
  ClientResponse,
  Download,
  ErrorCode,
  OperationsClient,
  ProcedureClient,
} from "@pi-controller/client";
export type { Definition, MeshMethods } from "@pi-controller/client/procedures";
