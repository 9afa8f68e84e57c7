import { type Logger, SerialQueue } from "@pi-controller/runtime";
import { parseInput } from "@pi-controller/schema";
import type * as z from "zod";
import type { RootAccess, UnprivilegedAccess } from "./root-access.ts";
import type { Simulation } from "./simulated/simulation.ts";

/** An action that runs as root. It takes one argument at most, and its argument and result are JSON. */
export interface PrivilegedAction<Args extends unknown[] = unknown[], Result = unknown> extends ActionTraits {
  readonly needsRoot: true;
  /** Validates the argument, then runs the action. */
  run(access: RootAccess, ...args: Args): Promise<Result>;
  /** Maps each field of the argument that holds a `SourceFile` to the name under which the helper requests that file. */
  readonly uploads: Readonly<Record<string, string>>;
  /** Summarizes a valid argument for the helper's journal. */
  summarize(argument: unknown): string;
}

/** An action that only reads what every user may read. The peer runs it itself, so it never starts the helper. */
export interface UnprivilegedAction<Result = unknown> {
  readonly needsRoot: false;
  run(access: UnprivilegedAccess): Promise<Result>;
}

export type RootAction = PrivilegedAction | UnprivilegedAction;

interface ActionTraits {
  /** Writes run one at a time and are always journalled. Reads run at once, and are journalled once per start of the helper. */
  readonly effect: "read" | "write";
  /** Lets a write run without waiting for other writes. */
  readonly concurrent?: boolean;
}

interface ActionWithoutInput<Result> extends ActionTraits {
  readonly run: (access: RootAccess) => Promise<Result>;
}

interface ActionWithInput<Input extends z.ZodType, Result> extends ActionTraits {
  /** The caller is not trusted: this must reject anything that could be taken for a path, a flag or shell syntax. */
  readonly input: Input;
  /** The argument's name in validation errors, such as "shared address". */
  readonly inputName: string;
  /** See `PrivilegedAction.uploads`. */
  readonly uploads?: { readonly [Field in keyof z.output<Input>]?: string };
  /** Text for the journal, without secrets. By default strings and numbers are shown, and objects are not. */
  readonly summarize?: (input: z.output<Input>) => string;
  readonly run: (access: RootAccess, input: z.output<Input>) => Promise<Result>;
}

type ArgsOf<Input> = undefined extends Input ? [input?: Input] : [input: Input];

/** Defines an action that runs as root. It must be safe to repeat after an interruption. */
export function rootAction<Input extends z.ZodType, Result>(
  definition: ActionWithInput<Input, Result>,
): PrivilegedAction<ArgsOf<z.input<Input>>, Result>;
export function rootAction<Result>(definition: ActionWithoutInput<Result>): PrivilegedAction<[], Result>;
export function rootAction(
  definition: ActionWithInput<z.ZodType, unknown> | ActionWithoutInput<unknown>,
): PrivilegedAction {
  const { concurrent = false, effect } = definition;
  const traits = { needsRoot: true, concurrent, effect } as const;
  if (!("input" in definition)) {
    return { ...traits, uploads: {}, summarize: () => "", run: (access) => definition.run(access) };
  }
  const { input, inputName, run, summarize = showScalar, uploads = {} } = definition;
  return {
    ...traits,
    uploads,
    summarize,
    run: async (access, argument) => run(access, parseInput(input, argument, inputName)),
  };
}

function showScalar(argument: unknown): string {
  return typeof argument === "string" || typeof argument === "number" ? String(argument) : "";
}

/** Defines an action that needs no root. */
export function unprivilegedAction<Result>(
  run: (access: UnprivilegedAccess) => Promise<Result>,
): UnprivilegedAction<Result> {
  return { needsRoot: false, run };
}

/** Actions by name. The names go over the helper's socket, so they must be unique and must not change once released. */
export type Actions = Readonly<Record<string, RootAction>>;

/** The root actions of one feature. */
export interface RootActionSet<Set extends Actions = Actions> {
  readonly actions: Set;
  /** What a simulated machine needs in order to run them. */
  readonly simulation?: Simulation;
  /** See `RootActionOptions.cleanUp`. */
  readonly cleanUp: (rootClient: RootClientFactory, logger: Logger) => Promise<void>;
}

interface RootActionOptions<Set extends Actions> extends Pick<RootActionSet, "simulation"> {
  /**
   * Undoes what these actions have set up, once the machine has left its mesh. The peer runs it at every start without a mesh,
   * and again until it succeeds, so it must do nothing if there is nothing to undo.
   */
  readonly cleanUp?: (root: NoInfer<Methods<Set>>, logger: Logger) => Promise<void>;
}

export function defineRootActions<Set extends Actions>(
  actions: Set,
  { cleanUp, ...options }: RootActionOptions<Set> = {},
): RootActionSet<Set> {
  const set: RootActionSet<Set> = {
    actions,
    ...options,
    cleanUp: async (rootClient, logger) => cleanUp?.(rootClient(set), logger),
  };
  return set;
}

/**
 * A method for each action of a set. All throw MeshError: INVALID_ARGUMENT, FAILED_PRECONDITION (the machine lacks
 * something), RESOURCE_EXHAUSTED (the disk is full), UNAVAILABLE (the machine is unreachable, or has no helper).
 */
export type RootClient<Set extends RootActionSet> = Methods<Set["actions"]>;

type Methods<Set extends Actions> = {
  readonly [Name in keyof Set]: Set[Name]["run"] extends (access: never, ...args: infer Args) => infer Result
    ? (...args: Args) => Result
    : never;
};

/** Port: creates the client for a set of actions on one machine. */
export type RootClientFactory = <Set extends RootActionSet>(set: Set) => RootClient<Set>;

/** Creates a client whose methods all go through `call`. */
export function createClient<Set extends RootActionSet>(
  { actions }: Set,
  call: (action: RootAction, argument: unknown, name: string) => Promise<unknown>,
): RootClient<Set> {
  const methods = Object.entries(actions).map(([name, action]) => [
    name,
    (argument: unknown) => call(action, argument, name),
  ]);
  return Object.fromEntries(methods) as RootClient<Set>;
}

/**
 * Runs an action in this process.
 *
 * @param writes the machine's queue, shared by all its callers
 */
export function runAction(
  action: RootAction,
  argument: unknown,
  { access, writes }: { readonly access: RootAccess; readonly writes: SerialQueue },
): Promise<unknown> {
  if (!action.needsRoot) return action.run(access);
  const run = () => action.run(access, argument);
  return action.effect === "write" && !action.concurrent ? writes.run(run) : run();
}

/** Creates a client that runs actions in this process, on a machine that it reaches as root, such as over SSH. */
export function directClient<Set extends RootActionSet>(
  set: Set,
  access: RootAccess,
  writes = new SerialQueue(),
): RootClient<Set> {
  return createClient(set, (action, argument) => runAction(action, argument, { access, writes }));
}
