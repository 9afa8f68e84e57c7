// Bundled into zod by `schemasWhenUsed`. A peer defines thousands of schemas at its start, and uses few of them. zod gives
// each a dozen closures and sets when it is constructed; here that happens when the schema is first used.

/** The result of zod's `$constructor`: the class of one kind of schema or check. */
type SchemaClass = ((this: Schema, definition: object) => Schema) & { prototype: object };

type ClassFactory = (name: string, initializer: unknown, members?: object, params?: object) => SchemaClass;

const DEFINITION: unique symbol = Symbol("definition");
const PARENT: unique symbol = Symbol("parent");
const TRAITS: unique symbol = Symbol("traits");

interface Schema {
  /** Set until the schema is initialized. */
  [DEFINITION]?: object | undefined;
  /** The schema that this one was derived from, and inherits its description from. */
  [PARENT]?: Schema | undefined;
  /** On the prototype: the names of the classes that `instanceof` accepts. */
  readonly [TRAITS]?: ReadonlySet<string>;
  readonly _zod: {
    constr: unknown;
    parent?: Schema;
    readonly def: object;
    readonly traits: ReadonlySet<string>;
  };
}

/** Like zod's `$constructor`, which is `createClass`, but instances are initialized when their state is first read. */
export function deferredClass(
  createClass: ClassFactory,
  ...[name, initializer, members, params]: Parameters<ClassFactory>
): SchemaClass {
  const eager = createClass(name, initializer, members, params);
  // These are zod's errors.
  if (params !== undefined) return eager;
  let canDefer: boolean | undefined;

  function initialize(schema: Schema): void {
    const definition = schema[DEFINITION];
    if (definition === undefined) return;
    schema[DEFINITION] = undefined;
    eager.call(schema, definition);
    schema._zod.constr = deferred;
    if (schema[PARENT] !== undefined) schema._zod.parent = schema[PARENT];
  }

  function deferred(this: Schema, definition: object): Schema {
    this[DEFINITION] = definition;
    this[PARENT] = undefined;
    if (canDefer === true) return this;
    // The first instance puts the methods on the prototype, and shows which properties hold the state.
    initialize(this);
    if (canDefer === undefined) Object.defineProperty(eager.prototype, TRAITS, { value: this._zod.traits });
    canDefer ??= interceptState(eager.prototype, Object.getOwnPropertyNames(this), initialize);
    return this;
  }

  deferred.prototype = Object.defineProperty(eager.prototype, "constructor", { value: deferred });
  // Inherits `init`, and the test behind `instanceof`.
  return Object.setPrototypeOf(
    Object.defineProperty(deferred, "name", { value: name }),
    eager,
  ) as SchemaClass;
}

/**
 * Makes the first access to any of `keys` initialize an instance, whose own properties then hide these accessors.
 *
 * @returns false if the prototype already has one of them, which an uninitialized instance would wrongly inherit
 */
function interceptState(
  prototype: object,
  keys: readonly string[],
  initialize: (schema: Schema) => void,
): boolean {
  if (keys.some((key) => key in prototype)) return false;
  for (const key of keys) {
    Object.defineProperty(prototype, key, {
      get(this: Schema): unknown {
        if (this[DEFINITION] === undefined) return undefined;
        // Methods such as `min` need only the definition to derive another schema.
        if (key === "def") return this[DEFINITION];
        initialize(this);
        return Reflect.get(this, key);
      },
      set(this: Schema, value: unknown): void {
        initialize(this);
        Object.defineProperty(this, key, { value, configurable: true, enumerable: true, writable: true });
      },
    });
  }
  return true;
}

/** Reads a schema's definition without initializing it. */
export function definitionOf(schema: Schema): object {
  return schema[DEFINITION] ?? schema._zod.def;
}

/** Lets `instanceof` test any value without initializing it. */
export function traitsOf(value: Partial<Schema> | null | undefined): ReadonlySet<string> | undefined {
  return value?.[DEFINITION] === undefined ? value?._zod?.traits : value[TRAITS];
}

/** Replaces zod's `clone`, which would initialize both the original and the copy. */
export function deferredClone(
  schema: Schema,
  definition?: object,
  params?: { readonly parent?: boolean },
): Schema {
  const copy = Reflect.construct(schema.constructor, [definition ?? definitionOf(schema)]) as Schema;
  if (definition !== undefined && params?.parent !== true) return copy;
  if (copy[DEFINITION] === undefined) copy._zod.parent = schema;
  else copy[PARENT] = schema;
  return copy;
}

/** By method: dozens of classes have the same ones. */
const accessors = new WeakMap<object, PropertyDescriptor>();

/** Defines a method that is bound when it is read. zod would also store it on the schema, though most are called only once. */
export function defineMethod(prototype: object, key: string, method: () => unknown): void {
  const accessor: PropertyDescriptor = accessors.get(method) ?? {
    configurable: true,
    get(this: Schema): unknown {
      return method.bind(this);
    },
    set(this: Schema, value: unknown): void {
      Object.defineProperty(this, key, { value, configurable: true, enumerable: true, writable: true });
    },
  };
  accessors.set(method, accessor);
  Object.defineProperty(prototype, key, accessor);
}
