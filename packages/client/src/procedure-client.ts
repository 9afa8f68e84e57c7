import type { DownloadDefinition } from "@pi-controller/procedures/download";
import { hasBody, isInQuery, pathFields, type Route, SHALLOW } from "@pi-controller/procedures/route";
import type { UploadDefinition } from "@pi-controller/procedures/upload";
import { fieldError, MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import type { CallOptions, ChangeOptions, ProcedureOptions } from "./call-options.ts";
import { type Download, type HttpAnswer, type HttpConnection, type HttpRequest, segment } from "./http.ts";

type Fields = Readonly<Record<string, unknown>>;

export interface ProcedureClient {
  /**
   * Calls a procedure by its definition, such as `client.call(createCluster, { id: "home", nodes })`.
   *
   * @throws MeshError the peer's error; INVALID_ARGUMENT if the input lacks a field of the path; or an error of the connection
   */
  readonly call: <Input extends z.ZodObject, Output extends z.ZodType>(
    definition: Route<Input, Output>,
    input: z.input<Input>,
    options?: ProcedureOptions,
  ) => Promise<z.output<Output>>;
  /**
   * Streams a file, such as `(await client.download(downloadClusterBackup, { id })).content`. `timeoutMs` limits
   * each pause.
   *
   * @throws MeshError as `call`, and so does the content
   */
  readonly download: <Input extends z.ZodObject>(
    definition: Pick<DownloadDefinition, "http" | "mediaType" | "name"> & { readonly input?: Input },
    input: z.input<Input>,
    options?: CallOptions,
  ) => Promise<Download>;
  /**
   * Sends a file, such as `client.upload(uploadReleaseFile, { version, fileName: "k3s-arm64" }, await openAsBlob(path))`. Give
   * it a `timeoutMs` that is long enough.
   *
   * @throws MeshError as `call`
   */
  readonly upload: <Input extends z.ZodObject, Output extends z.ZodType>(
    definition: Pick<UploadDefinition<Input, Output>, "http" | "input" | "name" | "output">,
    input: z.input<Input>,
    file: Blob,
    options?: CallOptions,
  ) => Promise<z.output<Output>>;
}

/** A value with its revision, which `update` and `remove` take as `ifMatch`. */
export interface Revised<T> {
  readonly value: T;
  readonly revision: string;
}

/** The variants of `call` that the other parts of the client are built on. */
export interface ProcedureCalls extends ProcedureClient {
  /** Yields a procedure's output, and then any that the peer adds to the response. `startJob` and `watchJob` are built on it. */
  readonly stream: (
    definition: Route,
    input: Readonly<Record<string, unknown>>,
    options?: ChangeOptions,
  ) => AsyncIterable<unknown>;
  /** Also returns the status and the revision of the response. */
  readonly callWithResponse: <Input extends z.ZodObject, Output extends z.ZodType>(
    definition: Route<Input, Output>,
    input: z.input<Input>,
    options?: ProcedureOptions,
  ) => Promise<HttpAnswer<z.output<Output>>>;
  readonly callWithRevision: <Input extends z.ZodObject, Output extends z.ZodType>(
    definition: Route<Input, Output>,
    input: z.input<Input>,
    options?: ProcedureOptions,
  ) => Promise<Revised<z.output<Output>>>;
  /** For a procedure without an output. */
  readonly callVoid: <Input extends z.ZodObject>(
    definition: Route<Input, z.ZodNull>,
    input: z.input<Input>,
    options?: ProcedureOptions,
  ) => Promise<void>;
}

export function procedureCalls(http: HttpConnection): ProcedureCalls {
  const callWithResponse: ProcedureCalls["callWithResponse"] = (
    definition,
    given,
    { idempotencyKey, ifMatch, ...options } = {},
  ) => {
    const { input, ...dryRun } = splitDryRun(definition, given);
    const request = { ...requestOf(definition, input), idempotencyKey, ifMatch };
    return http.send(request, definition.output, { ...options, ...dryRun });
  };
  return {
    callWithResponse,
    call: async (definition, input, options) => (await callWithResponse(definition, input, options)).body,
    stream(definition, given, { idempotencyKey, ...options } = {}) {
      const { input, ...dryRun } = splitDryRun(definition, given);
      return http.stream({ ...requestOf(definition, input), idempotencyKey }, { ...options, ...dryRun });
    },
    async callWithRevision(definition, input, options) {
      const { body, revision } = await callWithResponse(definition, input, options);
      return { value: body, revision };
    },
    download({ http: binding, mediaType, name }, input, options) {
      const { others, path } = pathOf(name, binding.path, input);
      return http.download({ method: binding.method, path, query: others, accept: mediaType }, options);
    },
    upload(definition, given, file, options) {
      const { input, ...dryRun } = splitDryRun(definition, given);
      const { http: binding, name, output } = definition;
      const { others, path } = pathOf(name, binding.path, input);
      return http.read({ method: binding.method, path, query: others, file }, output, {
        ...options,
        ...dryRun,
      });
    },
    async callVoid(definition, input, options) {
      await callWithResponse(definition, input, options);
    },
  };
}

/** Some procedures have `dryRun` in their input, so people put it there for the others too. It becomes the option then. */
function splitDryRun(route: Route, given: Fields): { readonly input: Fields; readonly dryRun?: true } {
  const { dryRun, ...input } = given;
  if (dryRun === undefined) return { input };
  const isOwn = route.input === undefined ? route.takesDryRun === true : "dryRun" in route.input.shape;
  return isOwn ? { input: given } : { input, ...(dryRun !== false && { dryRun: true }) };
}

function requestOf({ name, http }: Route, input: Fields): HttpRequest {
  if (http === undefined) throw new MeshError("UNIMPLEMENTED", `${name} is not available over HTTP`);
  const { isOfResource, method, mediaType } = http;
  const { others, path } = pathOf(name, http.path, input);
  const part = (isQuery: boolean) =>
    Object.fromEntries(Object.entries(others).filter(([field]) => isInQuery(http, field) === isQuery));
  return {
    method,
    path,
    query: { ...part(true), ...(method === "PATCH" && !isOfResource && { [SHALLOW]: true }) },
    ...(hasBody(method) && { body: part(false) }),
    accept: mediaType,
  };
}

/** @returns the path with its fields filled in, and the remaining fields */
function pathOf(name: string, template: string, input: Fields) {
  const inPath = pathFields(template);
  const path = inPath.reduce((text, field) => {
    const value = input[field];
    if (typeof value === "string" && value !== "") return text.replace(`{${field}}`, () => segment(value));
    throw fieldError(`Invalid request ${name}: ${field}`, field, "must not be empty");
  }, template);
  const rest = Object.entries(input).filter(([field]) => !inPath.includes(field));
  return { path, others: Object.fromEntries(rest) as NonNullable<HttpRequest["query"]> };
}
