import { Checkbox, Field } from "../../forms/fields.tsx";

interface NameProperties {
  readonly name: string;
  readonly value: string;
  readonly onInput: (value: string) => void;
}

/** Asks for an app's name before its data is deleted. */
export function NameConfirmation({ name, ...field }: NameProperties) {
  return <Field {...field} label={`Type ${name} to confirm`} />;
}

interface ChoiceProperties {
  readonly value: boolean;
  readonly onChange: (value: boolean) => void;
}

/** Lets a move or restore go ahead although some of the app's mounts stay behind. */
export function HostDataChoice(choice: ChoiceProperties) {
  return (
    <Checkbox {...choice}>
      Go ahead even if some of its data is not copied, or is missing on that node
    </Checkbox>
  );
}

/** Lets a change go ahead on a disk that has no room for a copy of the app's data. */
export function SaveDataChoice(choice: ChoiceProperties) {
  return (
    <Checkbox {...choice}>
      Save a copy of its data first. Without one, a rollback brings back only the files and images.
    </Checkbox>
  );
}
