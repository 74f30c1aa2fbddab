/**
 * The stack of an exception, in a form that keeps its frames apart from its message. A message can quote a client's
 * text, and that text can look like a frame. Only the exception itself shows where its message ends.
 */

/** Bounds the walk, because a chain of causes may be cyclic. */
const causesMax = 8;

const framePrefix = '    at ';

/** The lines that follow the message. There are none if the stack does not begin with the present message. */
const framesIn = ({ name, message, stack }: Error): readonly string[] => {
  if (typeof stack !== 'string') return [];
  // The stack may have the name from before a constructor set it, or a code after it.
  const heading = [name, /^\w+( \[\w+\])?/.exec(stack)?.[0]]
    .flatMap((start) => [`${start}: ${message}\n`, ...(message === '' ? [`${start}\n`] : [])])
    .find((text) => stack.startsWith(text));
  const lines = heading === undefined ? [] : stack.slice(heading.length).split('\n');
  const end = lines.findIndex((line) => !line.startsWith(framePrefix));
  return end < 0 ? lines : lines.slice(0, end);
};

const textOf = (error: Error): string =>
  [`${error.constructor.name}: ${error.message}`.replaceAll('\n', '\n| '), ...framesIn(error)].join('\n');

/**
 * The class, message and frames of `error` and of its causes, the original one first. `undefined` if it is not an
 * `Error`, or if reading it throws.
 */
export const stackOf = (error: unknown): string | undefined => {
  const stacks: string[] = [];
  try {
    for (let one = error; one instanceof Error && stacks.length < causesMax; one = one.cause)
      stacks.unshift(textOf(one));
  } catch {
    // A user's code can throw anything, and the report of a failure must not fail in turn.
  }
  return stacks.length === 0 ? undefined : stacks.join('\nrethrown as ');
};

/** The frames in a result of `stackOf`. */
export const framesOf = (stack: unknown): readonly string[] =>
  typeof stack === 'string' ? stack.split('\n').filter((line) => line.startsWith(framePrefix)) : [];

/** The message that `error` was made with. A user's class may replace it by a getter that throws, or by no text. */
export const ownMessage = (error: Error): string => {
  const message: unknown = Object.getOwnPropertyDescriptor(error, 'message')?.value;
  return typeof message === 'string' ? message : '';
};
