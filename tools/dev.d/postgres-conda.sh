# shellcheck shell=bash
# PostgreSQL of conda-forge, for machines that have micromamba, mamba or conda and no PostgreSQL: it runs from any folder
# as any user.

CONDA_POSTGRES=18

conda_folder() { echo "$(cache_folder)/postgres-conda-$CONDA_POSTGRES"; }

conda_bin() { echo "$(conda_folder)/bin"; }

conda_ensure() { conda_install "$(conda_folder)" "postgresql=$CONDA_POSTGRES" "PostgreSQL $CONDA_POSTGRES (60 MB)"; }
