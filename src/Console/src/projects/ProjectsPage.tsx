import type { VNode } from 'preact';
import { lazy } from '../shell/lazy';
import { selectedProject } from '../shell/selection';
import { AllProjects } from './AllProjects';
import './projects.css';

const OneProject = lazy(async () => (await import('./OneProject')).OneProject);

export function ProjectsPage(): VNode {
  const project = selectedProject();
  return project ? <OneProject key={project} id={project} /> : <AllProjects />;
}
