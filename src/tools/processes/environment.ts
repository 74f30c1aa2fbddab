/** The environment of the nodes that the harness starts. */

/** With the value `off`, the command line takes no flags from `IRONKEEL_*` variables. */
export const environmentFlagsSwitch = 'IRONKEEL_ENV_FLAGS';

/** Without this, `IRONKEEL_DATA_DIR` in an operator's shell would point a demo's nodes at real data. */
export const withoutEnvironmentFlags = (environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv => ({
  ...environment,
  [environmentFlagsSwitch]: 'off',
});
