import {
  createFileRegistry,
  type DescFile,
  type DescService,
  type MessageInitShape,
  toBinary,
} from "@bufbuild/protobuf";
import { FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import { status } from "@grpc/grpc-js";
import { type Call, LOGGED_IN } from "../call.ts";
import { file_google_rpc_status } from "../generated/google/rpc/status_pb.ts";
import {
  ServerReflection,
  type ServerReflectionRequest,
  type ServerReflectionResponseSchema,
} from "../generated/grpc/reflection/v1/reflection_pb.ts";
import { ServerReflection as AlphaReflection } from "../generated/grpc/reflection/v1alpha/reflection_pb.ts";
import { type Service, service } from "../service.ts";

type Response = MessageInitShape<typeof ServerReflectionResponseSchema>;
type Answer = NonNullable<Response["messageResponse"]>;

const NOT_FOUND: Answer = {
  case: "errorResponse",
  value: { errorCode: status.NOT_FOUND, errorMessage: "Not found" },
};

/** Both versions of the standard reflection service, which describe `others` and themselves. */
export function reflectionServices(others: readonly DescService[]): readonly Service[] {
  const services = [...others, ServerReflection, AlphaReflection];
  const files = withImports([...services.map(({ file }) => file), file_google_rpc_status]);
  const protos = files.map(({ proto }) => proto);
  const registry = createFileRegistry({ $typeName: "google.protobuf.FileDescriptorSet", file: protos });

  /** A symbol is a type or service, or a member of one. */
  function fileOfSymbol(symbol: string): DescFile | undefined {
    const parent = registry.get(symbol.replace(/\.[^.]*$/, ""));
    const members =
      parent?.kind === "service" ? parent.methods : parent?.kind === "message" ? parent.fields : [];
    const isMember = members.some(({ name }) => symbol.endsWith(`.${name}`));
    return (isMember ? parent : registry.get(symbol))?.file;
  }

  function answer({ case: question, value }: ServerReflectionRequest["messageRequest"]): Answer {
    switch (question) {
      case "listServices": {
        const names = services.map(({ typeName }) => ({ name: typeName }));
        return { case: "listServicesResponse", value: { service: names } };
      }
      case "fileByFilename":
        return describe(registry.getFile(value));
      case "fileContainingSymbol":
        return describe(fileOfSymbol(value));
      case "allExtensionNumbersOfType":
        if (registry.getMessage(value) === undefined) return NOT_FOUND;
        return { case: "allExtensionNumbersResponse", value: { baseTypeName: value } };
      case "fileContainingExtension":
      case undefined:
        return NOT_FOUND;
    }
  }

  async function* serverReflectionInfo(
    requests: AsyncIterable<ServerReflectionRequest>,
    call: Call,
  ): AsyncGenerator<Response> {
    call.authorize(LOGGED_IN);
    for await (const request of requests) {
      yield {
        validHost: request.host,
        originalRequest: request,
        messageResponse: answer(request.messageRequest),
      };
    }
  }

  const current = service(ServerReflection, { serverReflectionInfo });
  // v1alpha differs only in its package name, which is not on the wire.
  return [current, { ...current, descriptor: AlphaReflection }];
}

function describe(file: DescFile | undefined): Answer {
  if (file === undefined) return NOT_FOUND;
  // Clients expect the requested file first.
  const files = withImports([file]).toReversed();
  const fileDescriptorProto = files.map(({ proto }) => toBinary(FileDescriptorProtoSchema, proto));
  return { case: "fileDescriptorResponse", value: { fileDescriptorProto } };
}

/** Returns each file once, after the files that it imports. */
function withImports(files: readonly DescFile[]): DescFile[] {
  return [...new Set(files.flatMap((file) => [...withImports(file.dependencies), file]))];
}
