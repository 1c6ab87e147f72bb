// Loading ui/Chart itself on demand would make the bundler add a runtime file to every first page.
export { Chart } from '../ui/Chart';
