import * as z from "zod";

/** A column of `kubectl get`. */
export interface Column {
  readonly name: string;
  readonly type: "string" | "integer" | "number" | "boolean" | "date";
  readonly jsonPath: string;
  readonly description?: string;
  /** 1: only with `-o wide`. */
  readonly priority?: 0 | 1;
}

export interface ResourceKind<
  Spec extends z.ZodObject = z.ZodObject,
  Status extends z.ZodObject = z.ZodObject,
> {
  readonly kind: string;
  readonly plural: string;
  readonly shortNames: readonly string[];
  readonly description: string;
  readonly spec: Spec;
  readonly status: Status;
  readonly columns: readonly Column[];
}

type JsonSchema = Readonly<Record<string, unknown>>;

/** The `CustomResourceDefinition` for one kind. */
export function customResourceDefinition(
  resource: ResourceKind,
  { group, version }: { readonly group: string; readonly version: string },
) {
  const { columns, description, kind, plural, shortNames, spec, status } = resource;
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `${plural}.${group}` },
    spec: {
      group,
      scope: "Namespaced",
      names: {
        kind,
        listKind: `${kind}List`,
        plural,
        singular: kind.toLowerCase(),
        shortNames,
        categories: ["pi-controller"],
      },
      versions: [
        {
          name: version,
          served: true,
          storage: true,
          subresources: { status: {} },
          additionalPrinterColumns: columns,
          schema: {
            openAPIV3Schema: {
              type: "object",
              description,
              required: ["spec"],
              properties: {
                apiVersion: { type: "string" },
                kind: { type: "string" },
                metadata: { type: "object" },
                spec: structural(spec),
                status: structural(status),
              },
              "x-kubernetes-validations": [
                {
                  rule: "size(self.metadata.name) <= 63",
                  message: "the name must have at most 63 characters",
                },
              ],
            },
          },
        },
      ],
    },
  };
}

/**
 * Converts to a structural schema, the subset of JSON Schema that Kubernetes accepts
 * (https://kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definitions/#specifying-a-structural-schema).
 */
function structural(schema: z.ZodType): JsonSchema {
  return z.toJSONSchema(schema, {
    target: "openapi-3.0",
    io: "input",
    override({ jsonSchema }) {
      const json = jsonSchema as Record<string, unknown>;
      delete json["propertyNames"];
      if (json["x-kubernetes-int-or-string"] === true) delete json["anyOf"];
      if (json["x-kubernetes-preserve-unknown-fields"] === true) delete json["additionalProperties"];
      if (json["additionalProperties"] === false) delete json["additionalProperties"];
      // Kubernetes validates this format by itself.
      if (json["format"] === "date-time") delete json["pattern"];
      if (json["minimum"] === Number.MIN_SAFE_INTEGER) delete json["minimum"];
      if (json["maximum"] === Number.MAX_SAFE_INTEGER) delete json["maximum"];
    },
  }) as JsonSchema;
}
