import { globSync } from "node:fs";
import { join } from "node:path";
import { TestClient } from "../../packages/edges/grpc/src/testing/index.ts";
import { repositoryRoot } from "../../scripts/processes.ts";

type Method = Parameters<TestClient["call"]>[0];
type ProtoFile = Method["parent"]["file"];

/** What a generated client depends on, by full name: the types of each method, and the number and type of each field or constant. */
export type ProtoShape = Readonly<Record<string, string>>;

export interface GrpcCall {
  /** Such as `NodeAgent/ControlGPIO`. */
  readonly method: string;
  readonly request: unknown;
  readonly token: string | undefined;
}

async function protoFiles(tree: string): Promise<ProtoFile[]> {
  const paths = globSync(join(tree, "packages/edges/grpc/src/generated/pi_controller/v1/*_pb.ts")).sort();
  const modules = (await Promise.all(paths.map((path) => import(path)))) as Record<string, unknown>[];
  return modules.flatMap(Object.values).filter((value: { kind?: string }) => value.kind === "file");
}

/** @param tree the sources of a release, or this repository */
export async function protoShape(tree: string): Promise<ProtoShape> {
  const entries = (await protoFiles(tree)).flatMap(({ enums, messages, services }) => [
    ...services.flatMap(({ methods, typeName }) =>
      methods.map(({ input, methodKind, name, output }) => [
        `${typeName}/${name}`,
        `${methodKind} ${input.typeName} ${output.typeName}`,
      ]),
    ),
    ...messages.flatMap(({ fields, typeName }) =>
      fields.map(({ fieldKind, name, number, proto }) => [
        `${typeName}.${name}`,
        `${number} ${fieldKind} ${proto.typeName || proto.type}`,
      ]),
    ),
    ...enums.flatMap(({ typeName, values }) =>
      values.map(({ name, number }) => [`${typeName}.${name}`, `${number}`]),
    ),
  ]);
  return Object.fromEntries(entries) as ProtoShape;
}

/** @returns the gRPC status, and the response or a stream's first message */
export async function callGrpc(
  peerUrl: string,
  { method, request, token }: GrpcCall,
): Promise<{ readonly status: number; readonly body?: unknown }> {
  const called = (await protoFiles(repositoryRoot))
    .flatMap(({ services }) => services.flatMap(({ methods }) => methods))
    .find(({ name, parent }) => `${parent.name}/${name}` === method);
  if (called === undefined) throw new Error(`There is no gRPC method ${method}`);
  const client = new TestClient(Number(new URL(peerUrl).port), { token });
  try {
    const fields = request as Readonly<Record<string, unknown>>;
    const message = await (called.methodKind === "unary"
      ? client.call(called, fields)
      : client.stream(called, fields).next());
    return { status: 0, body: JSON.parse(JSON.stringify(message, asJson)) };
  } catch (error) {
    const { code } = error as { readonly code?: unknown };
    if (typeof code !== "number") throw error;
    return { status: code };
  } finally {
    client.close();
  }
}

function asJson(key: string, value: unknown): unknown {
  if (key === "$typeName") return undefined;
  if (typeof value === "bigint") return Number(value);
  const { data, type } = (value ?? {}) as { readonly data: number[]; readonly type?: unknown };
  if (type === "Buffer") return Buffer.from(data).toString();
  return value instanceof Uint8Array ? Buffer.from(value).toString() : value;
}
